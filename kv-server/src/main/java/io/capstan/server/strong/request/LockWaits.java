package io.capstan.server.strong.request;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.strong.apply.LockQueue;
import io.capstan.server.strong.log.LogPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The execution of reads and writes that may have to wait in a {@link LockQueue}. Thread-safe;
 * never blocks.
 */
public final class LockWaits {
  private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  /** The longest time for which a resolution waits to share an entry with another write. */
  private static final Duration RESOLVE_DELAY = Duration.ofMillis(10);

  /** The result of a command that was never submitted. */
  private static final CommandResult LOCKED =
      new CommandResult(Steps.CONFLICT, LogPosition.NOTHING);

  private final Ticker ticker;
  private final Timers timers;
  private final Executor workers;
  private final LongAdder waits = new LongAdder();

  /** Creates an instance whose requests resume on {@code workers}. */
  public LockWaits(Ticker ticker, Timers timers, Executor workers) {
    this.ticker = ticker;
    this.timers = timers;
    this.workers = workers;
  }

  /** Returns the number of times that a request has had to wait. */
  public long count() {
    return waits.sum();
  }

  /** Writes a command once its keys are free. If they stay locked, the outcome is a conflict. */
  public CompletionStage<CommandResult> write(
      ShardLog log, LockQueue locks, Command command, long deadlineNanos) {
    if (locks.count() > 0) {
      return writeInTurn(log, locks, command, deadlineNanos);
    }
    return log.write(command, deadlineNanos)
        .thenCompose(
            written ->
                written.outcome().getConflict()
                    ? writeInTurn(log, locks, command, deadlineNanos)
                    : CompletableFuture.completedFuture(written));
  }

  /**
   * Writes a prepare after the conflicting requests that arrived before it.
   *
   * @param isStale tests after a wait whether the conditions have become false. Such a prepare will
   *     take no locks, so it gives up its turn at once, and a whole queue of them fails in one
   *     entry
   */
  public CompletionStage<CommandResult> prepare(
      ShardLog log, LockQueue locks, Command command, BooleanSupplier isStale, long deadlineNanos) {
    LockQueue.Turn turn = locks.enter(Claim.of(command), true);
    return writeInTurn(
        turn,
        command,
        deadlineNanos,
        () -> {
          boolean yields = turn.hasWaited() && Threads.mayBlock() && isStale.getAsBoolean();
          CompletionStage<CommandResult> written = log.write(command, deadlineNanos);
          if (yields) {
            turn.close();
          }
          return written;
        });
  }

  /** Writes the resolution of an intent, briefly deferring it unless a request needs its keys. */
  public CompletionStage<CommandResult> resolve(
      ShardLog log, LockQueue locks, Command command, long deadlineNanos) {
    return timers
        .completeAfter(RESOLVE_DELAY, locks.whenNeeded(command.getTransaction().getAttempt()), true)
        .thenComposeAsync(due -> log.write(command, deadlineNanos), Flushes.hereOr(workers));
  }

  private CompletionStage<CommandResult> writeInTurn(
      ShardLog log, LockQueue locks, Command command, long deadlineNanos) {
    return writeInTurn(
        locks.enter(Claim.of(command), false),
        command,
        deadlineNanos,
        () -> log.write(command, deadlineNanos));
  }

  private CompletionStage<CommandResult> writeInTurn(
      LockQueue.Turn turn,
      Command command,
      long deadlineNanos,
      Supplier<CompletionStage<CommandResult>> write) {
    turn.queue().flush();
    long until = command.getTransaction().getNoWait() ? ticker.nanos() : waitUntil(deadlineNanos);
    return inTurn(turn, until, write, written -> written.outcome().getConflict())
        .whenComplete((written, failure) -> turn.close())
        .thenApply(written -> written.orElse(LOCKED));
  }

  /**
   * Reads at a moment when no intent conflicts with the claim, or fails with UNAVAILABLE. The read
   * may run more than once.
   */
  public <T> CompletionStage<T> read(
      LockQueue locks, Claim claim, long deadlineNanos, Supplier<T> read) {
    LockQueue.Turn turn = locks.enter(claim, false);
    return read(turn, deadlineNanos, read).whenComplete((result, failure) -> turn.close());
  }

  /** Reads in a turn that the caller keeps. */
  public <T> CompletionStage<T> read(LockQueue.Turn turn, long deadlineNanos, Supplier<T> read) {
    return inTurn(
            turn,
            waitUntil(deadlineNanos),
            () -> CompletableFuture.completedFuture(read.get()),
            result -> true)
        .thenApply(result -> result.orElseThrow(LockWaits::locked));
  }

  /** Waits for the conflicting intents at or below a log index, or fails with UNAVAILABLE. */
  public CompletionStage<?> awaitResolved(
      LockQueue locks, Claim claim, long index, long deadlineNanos) {
    return await(locks, locks.resolved(claim, index), waitUntil(deadlineNanos))
        .thenAccept(
            passed -> {
              if (!passed) {
                throw locked();
              }
            });
  }

  /**
   * Runs the action when the turn allows, and again if a new intent may have invalidated its
   * result. Empty on timeout.
   */
  private <T> CompletionStage<Optional<T>> inTurn(
      LockQueue.Turn turn,
      long untilNanos,
      Supplier<CompletionStage<T>> action,
      Predicate<T> repeatable) {
    CompletableFuture<?> obstacle = turn.obstacle();
    if (obstacle != null) {
      return await(turn.queue(), obstacle, untilNanos)
          .thenCompose(
              passed ->
                  passed
                      ? inTurn(turn, untilNanos, action, repeatable)
                      : CompletableFuture.completedFuture(Optional.empty()));
    }
    return CompletableFuture.completedFuture(action)
        .thenCompose(Supplier::get)
        .thenCompose(
            result ->
                turn.wasOvertaken() && repeatable.test(result)
                    ? inTurn(turn, untilNanos, action, repeatable)
                    : CompletableFuture.completedFuture(Optional.of(result)));
  }

  private CompletionStage<Boolean> await(
      LockQueue locks, CompletableFuture<?> event, long untilNanos) {
    long left = untilNanos - ticker.nanos();
    if (event.isDone() || left <= 0) {
      return CompletableFuture.completedFuture(event.isDone() && !event.isCompletedExceptionally());
    }
    waits.increment();
    locks.flush();
    return timers
        .failAfter(Duration.ofNanos(left), event)
        .handleAsync((done, failure) -> failure == null, workers);
  }

  /** A refusal must reach the caller before its deadline. */
  private long waitUntil(long deadlineNanos) {
    long now = ticker.nanos();
    return now + Math.min(WAIT_NANOS_MAX, (deadlineNanos - now) / 4 * 3);
  }

  private static CapstanException locked() {
    return CapstanException.of(Failure.UNAVAILABLE, Steps.CONFLICT.getMessage());
  }
}
