package io.capstan.server.coordinator.transaction;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Threads;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.Plan;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.strong.apply.RowReader;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.shard.ShardCalls;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The check of the primary's conditions before a transaction takes any lock
 * (protocols/transactions.md R26).
 */
record EarlyValidation(ShardCalls shards, LockWaits waits) {
  /**
   * Returns the outcome of a condition that was false during this call. Only a decision may report
   * it, because the cause may be an earlier attempt of the same request.
   */
  CompletionStage<Optional<WriteOutcome>> failure(Plan plan, RowReader rows, long deadlineNanos) {
    List<TransactionStep> checks =
        plan.steps(plan.primary()).stream()
            .filter(step -> step.getWrite().hasCheck() || step.getWrite().hasCompareAndSet())
            .map(EarlyValidation::asCheck)
            .toList();
    if (checks.isEmpty()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return waits
        .awaitDecided(rows.transactions().locks(), Claim.of(checks), deadlineNanos)
        .thenCompose(decided ->
            decided && Threads.mayBlock() && new StepReads(rows, checks).wouldFail()
                ? confirm(plan.primary(), checks, deadlineNanos)
                : CompletableFuture.completedFuture(Optional.empty()))
        .exceptionally(unknown -> Optional.empty()); // the attempt itself reports a lasting error
  }

  /** Repeats the checks at level STRONG, because a new or deposed leader's rows may be stale. */
  private CompletionStage<Optional<WriteOutcome>> confirm(
      int shard, List<TransactionStep> checks, long deadlineNanos) {
    var read = TransactionCommand.newBuilder().setRead(true).addAllSteps(checks);
    return shards
        .call(shard, Command.newBuilder().setTransaction(read).build(), deadlineNanos)
        .thenApply(outcome ->
            outcome.getNumber() >= 0 && Steps.failedOnRows(outcome)
                ? Optional.of(outcome.toBuilder().clearNumber().build())
                : Optional.empty());
  }

  private static TransactionStep asCheck(TransactionStep step) {
    Write write = step.getWrite();
    var condition = write.hasCheck() ? write.getCheck() : write.getCompareAndSet();
    return step.toBuilder()
        .setWrite(
            Write.newBuilder().setKey(write.getKey()).setCheck(condition.toBuilder().clearUpdate()))
        .build();
  }
}
