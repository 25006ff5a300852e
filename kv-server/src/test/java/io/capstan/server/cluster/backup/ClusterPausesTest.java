package io.capstan.server.cluster.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.Shards;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.v1.PauseTransactionsRequest;
import io.capstan.v1.PauseTransactionsResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ClusterPausesTest {
  private static final int SHARDS = 64;
  private static final long MILLI = 1_000_000;

  private long nanos;

  @Test
  void aShardHasTimeToResolveAnIntentOnASlowDisk() {
    ShardCalls slow =
        (shard, command, deadline) -> {
          nanos += 4 * 2100 * MILLI;
          assertTrue(nanos < deadline, "deadline of shard " + shard);
          return CompletableFuture.completedFuture(WriteOutcome.getDefaultInstance());
        };

    assertEquals(SHARDS, pause(slow, 5000).join().getShardsCount());
  }

  @Test
  void manyDistantShardsAreAllPausedForTheRequestedTime() {
    List<Long> ends = new ArrayList<>();
    ShardCalls distant =
        (shard, command, deadline) -> {
          nanos += 200 * MILLI;
          assertTrue(nanos < deadline, "deadline of shard " + shard);
          ends.add(nanos + command.getTransaction().getPause().getMillis() * MILLI);
          return CompletableFuture.completedFuture(WriteOutcome.getDefaultInstance());
        };

    assertEquals(SHARDS, pause(distant, 5000).join().getShardsCount());
    assertEquals(nanos + 5000 * MILLI, Collections.min(ends));
  }

  @Test
  void aSilentShardDelaysTheStartOfAPauseButNotItsEnd() {
    List<Integer> sent = new ArrayList<>();
    ShardCalls silent =
        (shard, command, deadline) -> {
          sent.add(command.getTransaction().getPause().getMillis());
          return new CompletableFuture<>();
        };

    var unusedStart = pause(silent, 5000);
    assertEquals(List.of(20_750), sent);
    sent.clear();
    var unusedEnd = pause(silent, 0);
    assertEquals(Collections.nCopies(SHARDS, 0), sent);
  }

  private CompletableFuture<PauseTransactionsResponse> pause(ShardCalls leaders, int millis) {
    var metadata = ClusterMetadata.newBuilder().setClusterId("demo").setFormat(9);
    for (int i = 0; i < SHARDS; i++) {
      metadata
          .addShardsBuilder()
          .setId(i)
          .setLineage(i + 1)
          .setFirstSlice(Shards.firstSlice(i, SHARDS))
          .setSlices(Shards.sliceCount(i, SHARDS));
    }
    return new ClusterPauses(() -> new ClusterState(metadata.build()), leaders, () -> nanos)
        .apply(PauseTransactionsRequest.newBuilder().setMillis(millis).build())
        .toCompletableFuture();
  }
}
