package io.capstan.server.coordinator.transaction;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Flushes;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.strong.apply.LockQueue;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.request.Reservations.Grant;
import io.capstan.server.strong.scheduling.QueueLimit;
import io.capstan.server.strong.shard.ShardReplica;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** One shard's part of a {@link LockingRead}, on its leader. */
record ReservedRows(Leaders leaders, LockWaits waits, InstantSource clock, Executor workers) {
  /** Executes a command as described at {@code TransactionCommand.reserve}. */
  CompletionStage<WriteOutcome> reserve(ShardReplica replica, Command command, long deadlineNanos) {
    LockQueue locks = replica.rows().transactions().locks();
    return waits
        .reserve(locks, command, deadlineNanos)
        .thenComposeAsync(
            grant -> read(replica, command, grant, deadlineNanos), Flushes.hereOr(workers))
        .whenComplete((outcome, failure) -> {
          if (failure != null) {
            waits.reservations().release(locks, command.getReservation());
          }
        });
  }

  private CompletionStage<WriteOutcome> read(
      ShardReplica replica, Command command, Grant grant, long deadlineNanos) {
    leaders.requireLeading(replica.shard().getId());
    if (grant == Grant.NOT_YET) {
      return CompletableFuture.completedFuture(LockingRead.NOT_YET);
    }
    TransactionCommand request = command.getTransaction();
    TransactionCommand.Reserve terms = request.getReserve();
    List<TransactionStep> own = request.getStepsList().subList(0, terms.getOwnSteps());
    LockQueue locks = replica.rows().transactions().locks();
    Claim claim = Claim.of(own);
    CompletionStage<?> drained =
        terms.getBlocksWrites()
            ? waits.drain(
                replica.log(), locks, claim, deadlineNanos, QueueLimit.keyspaceOf(command))
            : CompletableFuture.completedFuture(true);
    return drained
        .thenCompose(done -> waits.awaitDecided(locks, claim, deadlineNanos))
        .thenApply(decided ->
            decided
                ? new StepReads(replica.rows(), own)
                    .latest(clock.millis(), terms.getValueBytes())
                    .setNumber(grant == Grant.AFTER_WAIT ? 1 : 0)
                    .build()
                : Steps.CONFLICT);
  }
}
