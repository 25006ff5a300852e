package io.capstan.server.strong.request;

import io.capstan.log.v1.Command;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.apply.LockQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** A command that waits for the reservations that block writes, and then in the lock queue. */
final class QueuedWrite {
  /** The result of a command that was never submitted. */
  private static final CommandResult LOCKED =
      new CommandResult(Steps.CONFLICT, LogPosition.NOTHING);

  private final LockWaits waits;
  private final Ticker ticker;
  private final ShardLog log;
  private final LockQueue locks;
  private final Command command;
  private final BooleanSupplier isStale;
  private final long deadlineNanos;
  private final boolean isPrepare;

  /** The end of all waits, which leaves time for a refusal to reach the caller. */
  private final long limitNanos;

  private boolean escalated;

  QueuedWrite(
      LockWaits waits,
      ShardLog log,
      LockQueue locks,
      Command command,
      BooleanSupplier isStale,
      long deadlineNanos) {
    this.waits = waits;
    this.ticker = waits.ticker();
    this.log = log;
    this.locks = locks;
    this.command = command;
    this.isStale = isStale;
    this.deadlineNanos = deadlineNanos;
    this.isPrepare = command.getTransaction().hasPrepare();
    long now = ticker.nanos();
    this.limitNanos = mayWait() ? now + (deadlineNanos - now) / 4 * 3 : now;
  }

  CompletionStage<CommandResult> run() {
    waits.reservations().committing(locks, command.getReservation());
    return afterReservations(nextTimeout())
        .whenComplete((written, failure) -> {
          if (!isPrepare && (failure != null || !written.outcome().getConflict())) {
            waits.reservations().release(locks, command.getReservation());
          }
        });
  }

  private boolean mayWait() {
    return !command.getTransaction().getNoWait();
  }

  private long nextTimeout() {
    long now = ticker.nanos();
    return now + Math.min(waits.waitNanosMax(), limitNanos - now);
  }

  /** A reservation only delays a write, which proceeds on timeout. */
  private CompletionStage<CommandResult> afterReservations(long untilNanos) {
    CompletableFuture<?> holder = waits.reservations().obstacle(locks, command);
    if (holder == null) {
      return enqueue();
    }
    return mayWait()
        ? waits
            .await(holder, untilNanos, () -> waits.reservations().holder(locks, command))
            .thenCompose(ended -> ended ? afterReservations(untilNanos) : enqueue())
        : CompletableFuture.completedFuture(LOCKED);
  }

  private CompletionStage<CommandResult> enqueue() {
    Claim claim = escalated ? Claim.of(command).escalated() : Claim.of(command);
    LockQueue.Ticket ticket = locks.enterToWrite(claim, isPrepare);
    // One series, so that the command shares an entry with the deferred resolutions.
    return CompletableFuture.completedFuture(ticket)
        .thenComposeAsync(this::writeWhenAllowed, Flushes::after)
        .whenComplete((written, failure) -> ticket.close())
        .thenCompose(written ->
            mustEscalate(written) && mayWait()
                ? escalate()
                : CompletableFuture.completedFuture(written));
  }

  private boolean mustEscalate(CommandResult written) {
    return written.outcome().getEscalate() && !escalated;
  }

  private CompletionStage<CommandResult> escalate() {
    escalated = true;
    return enqueue();
  }

  /** A prepare keeps its place after a timeout if the queue has moved meanwhile. */
  private CompletionStage<CommandResult> writeWhenAllowed(LockQueue.Ticket ticket) {
    locks.flush();
    return waits
        .whenAllowed(
            ticket,
            nextTimeout(),
            () -> submit(ticket),
            written -> written.outcome().getConflict() && !mustEscalate(written))
        .thenCompose(written ->
            written.isEmpty()
                    && isPrepare
                    && ticket.wasOvertaken()
                    && limitNanos - ticker.nanos() > 0
                ? writeWhenAllowed(ticket)
                : CompletableFuture.completedFuture(written.orElse(LOCKED)));
  }

  private CompletionStage<CommandResult> submit(LockQueue.Ticket ticket) {
    boolean yields = ticket.hasWaited() && Threads.mayBlock() && isStale.getAsBoolean();
    CompletionStage<CommandResult> written = log.write(LockWaits.logged(command), deadlineNanos);
    if (yields) {
      ticket.close();
    }
    return waits.stages().during(log.writeWait(), written);
  }
}
