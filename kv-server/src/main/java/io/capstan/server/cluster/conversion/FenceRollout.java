package io.capstan.server.cluster.conversion;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.FenceCommands;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.v1.Keyspace;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The delivery of a STRONG keyspace's fence to all shards (protocols/fences.md R37). Each shard's
 * leader also logs it on its own, but later. Thread-safe.
 */
public final class FenceRollout {
  private final ShardSteps steps;

  public FenceRollout(ShardCalls shards, Ticker ticker) {
    this.steps = new ShardSteps(shards, ticker);
  }

  /**
   * Completes once every shard has the keyspace's fence or a later one, and no transaction that was
   * prepared before it is left. This includes shards without rows, which a merge may give some.
   */
  public CompletionStage<Void> apply(ClusterState state, Keyspace keyspace, Duration timeout) {
    Command fence = FenceCommands.of(keyspace);
    long deadline = steps.deadline(timeout);
    return ShardSteps.inParallel(state.shards(), shard -> drain(shard.getId(), fence, deadline))
        .thenAccept(done -> {});
  }

  private CompletionStage<WriteOutcome> drain(int shard, Command fence, long deadlineNanos) {
    return steps
        .call(shard, fence, deadlineNanos)
        .thenCompose(outcome -> {
          if (outcome.getNumber() == 0) {
            return CompletableFuture.completedFuture(outcome);
          }
          steps.requireTime(deadlineNanos, shard, "still has transactions in progress");
          return drain(shard, fence, deadlineNanos);
        });
  }
}
