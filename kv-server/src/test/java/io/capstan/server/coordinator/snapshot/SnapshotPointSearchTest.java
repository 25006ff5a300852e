package io.capstan.server.coordinator.snapshot;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.SnapshotCommand;
import io.capstan.log.v1.SnapshotReply;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.server.testing.FakeTimers;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Snapshot points of two distant shards that apply entries whenever they are not paused. */
class SnapshotPointSearchTest {
  private final FakeTimers time = new FakeTimers();
  private final Map<Integer, Long> pausedUntilNanos = new HashMap<>();
  private final Map<Integer, Boolean> changed = new HashMap<>();

  @ParameterizedTest
  @ValueSource(ints = {2, 300, 600, 1000})
  void busyShardsGetAPointAtAnyRoundTrip(int millis) {
    Duration oneWay = Duration.ofMillis(millis / 2);
    ShardCalls shards =
        (shard, command, deadline) ->
            time.delay(oneWay)
                .thenApply(arrived ->
                    WriteOutcome.newBuilder()
                        .setSnapshot(reply(shard, command.getSnapshot()))
                        .build())
                .thenCompose(outcome -> time.delay(oneWay).thenApply(returned -> outcome));
    var calls = new ViewCalls(shards, time, time);
    Set<Integer> both = Set.of(0, 1);
    var search =
        new SnapshotPointSearch<>(
            calls,
            new PausedSnapshotPoints(calls),
            both,
            0,
            time.nanos() + Duration.ofSeconds(20).toNanos(),
            (point, readViews) ->
                ViewCalls.each(both, shard -> readViews.send(shard, SnapshotCommand.newBuilder()))
                    .thenApply(valid -> true));

    var found = search.run().toCompletableFuture();
    for (int step = 0; step < 100; step++) {
      time.advance(oneWay);
    }

    assertTrue(found.getNow(false));
  }

  private SnapshotReply reply(int shard, SnapshotCommand command) {
    if (command.hasOpen()) {
      pausedUntilNanos.put(
          shard, time.nanos() + TimeUnit.MILLISECONDS.toNanos(command.getOpen().getPauseMillis()));
      changed.put(shard, false);
    } else if (command.hasConfirm()) {
      changed.put(shard, time.nanos() > pausedUntilNanos.getOrDefault(shard, 0L));
    }
    return SnapshotReply.newBuilder().setChanged(changed.getOrDefault(shard, false)).build();
  }
}
