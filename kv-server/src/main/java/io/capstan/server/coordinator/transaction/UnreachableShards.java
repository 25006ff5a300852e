package io.capstan.server.coordinator.transaction;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.transaction.Plan;
import io.capstan.server.strong.shard.ShardCalls;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The shards in which a prepare has found no leader or has timed out. An attempt that needs one of
 * them probes it before taking any lock, so that it cannot block keys of healthy shards. A stale
 * entry costs one round of replication. Thread-safe.
 */
final class UnreachableShards {
  /** A command without effect. Unlike a read, it proves that the shard can commit. */
  private static final Command PROBE =
      Command.newBuilder().setTransaction(TransactionCommand.newBuilder().setCleanUp(true)).build();

  private final ShardCalls shards;
  private final Set<Integer> suspected = ConcurrentHashMap.newKeySet();

  UnreachableShards(ShardCalls shards) {
    this.shards = shards;
  }

  /** Returns the vote of a shard, and suspects the shard if none arrives. */
  CompletionStage<WriteOutcome> observe(int shard, CompletionStage<WriteOutcome> vote) {
    return vote.whenComplete((outcome, failure) -> {
      if (failure != null && CapstanException.from(failure).failure().mayPass()) {
        suspected.add(shard);
      }
    });
  }

  boolean includeAnyOf(Plan plan) {
    return plan.stepsByShard().keySet().stream().anyMatch(suspected::contains);
  }

  /**
   * Completes when all suspected shards of the plan have committed a probe, or fails with a probe.
   */
  CompletionStage<?> awaitReachable(Plan plan, long deadlineNanos) {
    return CompletableFuture.allOf(
        suspected.stream()
            .filter(shard -> !plan.steps(shard).isEmpty())
            .map(shard ->
                shards
                    .call(shard, PROBE, deadlineNanos)
                    .thenRun(() -> suspected.remove(shard))
                    .toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new));
  }
}
