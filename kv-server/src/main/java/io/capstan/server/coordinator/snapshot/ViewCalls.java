package io.capstan.server.coordinator.snapshot;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.log.v1.SnapshotReply;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.strong.shard.ShardCalls;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;

/** The delivery of snapshot commands to shards. Thread-safe. */
record ViewCalls(ShardCalls shards, Ticker ticker, Timers timers) {
  static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(2);

  private static final SnapshotCommand TICK = SnapshotCommand.newBuilder().setTick(true).build();

  /** Returns the calls of one request. */
  ViewCalls timed(Stages stages) {
    return new ViewCalls(shards.timed(stages), ticker, timers);
  }

  /** Sends one command. The stage ends by the deadline, and its failures are definite. */
  CompletionStage<SnapshotReply> send(int shard, SnapshotCommand command, long deadlineNanos) {
    return CompletableFuture.completedFuture(Command.newBuilder().setSnapshot(command).build())
        .thenCompose(sent -> shards.call(shard, sent, deadlineNanos))
        .thenApply(WriteOutcome::getSnapshot);
  }

  CompletionStage<?> tick(Collection<Integer> ticked, long deadlineNanos) {
    return each(ticked, shard -> send(shard, TICK, deadlineNanos));
  }

  /** Sends a release, which never fails, because an unreachable node lets the view expire. */
  CompletionStage<Boolean> release(int shard, String node, long id) {
    return release(
        shard, SnapshotCommand.newBuilder().setId(id).setNode(node).setRelease(true).build());
  }

  CompletionStage<Boolean> release(int shard, SnapshotCommand release) {
    return send(shard, release, ticker.nanos() + RELEASE_TIMEOUT.toNanos())
        .handle((done, failure) -> true);
  }

  /** Runs a call for each shard in parallel. The stage ends once all have, and fails if any did. */
  static CompletionStage<?> each(Collection<Integer> shards, IntFunction<CompletionStage<?>> call) {
    return CompletableFuture.allOf(
        shards.stream()
            .map(shard -> call.apply(shard).toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new));
  }
}
