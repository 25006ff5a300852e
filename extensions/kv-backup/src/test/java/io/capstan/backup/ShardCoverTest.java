package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.client.shell.CommandFailed;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ShardCoverTest {
  private static final List<Shard> SHARDS =
      List.of(shard(0, "n1", "n2", "n3"), shard(1, "n2", "n3", "n4"), shard(2, "n4", "n3", "n1"));

  private long nanos;
  private final SlowNodes slow = new SlowNodes(() -> nanos, Duration.ofNanos(10));

  @Test
  void theNodeWithMostShardsIsAsked() {
    assertEquals(Map.entry("n3", List.of(0, 1, 2)), ShardCover.next(SHARDS, Set.of(), slow));
  }

  @Test
  void tiesBetweenNodesAreBrokenDeterministically() {
    assertEquals(Map.entry("n1", List.of(0, 2)), ShardCover.next(SHARDS, Set.of("n3"), slow));
  }

  @Test
  void aShardWithoutAnAvailableReplicaFailsTheBackup() {
    CommandFailed failure =
        assertThrows(
            CommandFailed.class, () -> ShardCover.next(SHARDS, Set.of("n2", "n3", "n4"), slow));

    assertEquals("no node that holds shard 1 is available", failure.getMessage());
  }

  @Test
  void aSlowNodeIsAskedOnlyIfTheOthersAreLostOrAsSlow() {
    checkpoint("n3", 10);
    assertEquals("n3", ShardCover.next(SHARDS, Set.of(), slow).getKey());

    checkpoint("n3", 11);
    assertEquals("n1", ShardCover.next(SHARDS, Set.of(), slow).getKey());
    assertEquals("n3", ShardCover.next(SHARDS, Set.of("n1", "n2", "n4"), slow).getKey());

    List.of("n1", "n2", "n4").forEach(node -> checkpoint(node, 11));
    assertEquals("n3", ShardCover.next(SHARDS, Set.of(), slow).getKey());
  }

  private void checkpoint(String node, long durationNanos) {
    var call = new CompletableFuture<Boolean>();
    var unused = slow.time(node, call);
    nanos += durationNanos;
    call.complete(true);
  }

  private static Shard shard(int id, String... replicas) {
    return Shard.newBuilder().setId(id).addAllReplicas(List.of(replicas)).build();
  }
}
