package io.capstan.server.coordinator.transaction;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.strong.apply.LockQueue;
import io.capstan.server.strong.apply.PendingTransactions;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.scheduling.QueueLimit;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Level;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The pauses that backups hold on the shards that this node leads (protocols/transactions.md R24).
 * Thread-safe.
 */
final class BackupPauses {
  private record Id(int shard, long pause) {}

  private final LockWaits waits;
  private final Timers timers;

  /** The future of each pause, which ends the pause when it completes. */
  private final Map<Id, CompletableFuture<Boolean>> active = new ConcurrentHashMap<>();

  BackupPauses(LockWaits waits, Timers timers) {
    this.waits = waits;
    this.timers = timers;
  }

  /** Starts or ends a pause on a replica that has reached a STRONG read point. */
  CompletionStage<WriteOutcome> apply(
      ShardReplica replica, TransactionCommand.Pause pause, long deadlineNanos) {
    PendingTransactions pending = replica.rows().transactions();
    Id id = new Id(replica.shard().getId(), pause.getId());
    WriteOutcome atEnd = mark(replica); // must precede the prepares that the end releases
    Optional.ofNullable(active.get(id)).ifPresent(earlier -> earlier.complete(true));
    if (pause.getMillis() == 0) {
      return CompletableFuture.completedFuture(atEnd);
    }
    // Entering as a prepare also waits for the prepares that are in flight.
    LockQueue.Ticket ticket = pending.locks().enter(Claim.ALL_SHARED, true);
    CompletableFuture<Boolean> end = new CompletableFuture<>();
    active.put(id, end);
    Futures.reportFailure(
        timers
            .completeAfter(Duration.ofMillis(pause.getMillis()), end, true)
            .thenRun(() -> {
              active.remove(id, end);
              ticket.close();
            }));
    return waits
        .read(ticket, deadlineNanos, () -> markWithoutIntents(replica))
        .thenCompose(mark -> awaitApplied(replica.log(), deadlineNanos).thenApply(point -> mark))
        .whenComplete((outcome, failure) -> {
          if (failure != null) {
            end.complete(true);
          }
        });
  }

  /**
   * Waits until the last resolve counts as applied, which is the point that a checkpoint on a
   * follower must reach.
   */
  private static CompletionStage<ReadPoint> awaitApplied(ShardLog log, long deadlineNanos) {
    return log.readPoint(
        Level.LEVEL_SESSION,
        Math.max(0, log.visibleIndex()),
        0,
        deadlineNanos,
        QueueLimit.NO_KEYSPACE);
  }

  /**
   * Checks the locks again, because the ticket of a pause that has expired no longer notices new
   * intents.
   */
  private static WriteOutcome markWithoutIntents(ShardReplica replica) {
    WriteOutcome mark = mark(replica);
    if (replica.rows().transactions().locks().blocks(Claim.ALL_SHARED)) {
      throw CapstanException.of(Failure.UNAVAILABLE, Steps.CONFLICT.getMessage());
    }
    return mark;
  }

  private static WriteOutcome mark(ShardReplica replica) {
    WriteOutcome.Builder mark =
        Steps.NONE_YET.toBuilder().setNumber(replica.rows().transactions().lastIntent());
    Optional.ofNullable(replica.rows().ownership()).ifPresent(mark::setOwnership);
    return mark.build();
  }
}
