package io.capstan.client.transaction;

import static java.util.concurrent.CompletableFuture.failedFuture;

import io.capstan.client.contention.AttemptBudget;
import io.capstan.client.contention.ConflictBackoff;
import io.capstan.client.contention.HotKeys;
import io.capstan.client.transaction.TransactionTurns.Turn;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The retry loop around a transaction's body. It never blocks: the body and the completion of the
 * result run on an executor, and the other steps wherever the previous one completes. Steps run one
 * at a time, and any thread may {@link #abort}.
 */
public final class TransactionRun<T> {
  private static final int CAUSES_MAX = 16;

  /** The time after the deadline in which a body can still report why its last read failed. */
  private static final Duration BODY_GRACE = Duration.ofSeconds(1);

  /** The sources of time and randomness, and what a client has learned about contention. */
  public record Environment(
      Timers timers, InstantSource clock, RandomGenerator random, HotKeys hot) {}

  private final TransactionCalls calls;
  private final Environment environment;
  private final TransactionTurns turns;
  private final Executor executor;
  private final Function<TransactionAttempt, CompletableFuture<T>> body;
  private final AttemptBudget attempts = new AttemptBudget();
  private final AttemptBudget commits = new AttemptBudget();
  private final CompletableFuture<T> result =
      new CompletableFuture<>() {
        @Override
        public boolean cancel(boolean mayInterrupt) {
          abort(new CancellationException("the transaction was canceled, and wrote nothing"));
          return isCancelled();
        }
      };
  private volatile TransactionAttempt attempt;
  private @Nullable TransactionConflict contended;
  private long leftAtStart;
  private long bodyNanos;
  private int conflicts;
  private boolean triedHold;
  private boolean restarted;

  /**
   * Creates a loop. The result fails with the very exception that the body throws or completes
   * with.
   */
  public TransactionRun(
      TransactionCalls calls,
      Environment environment,
      Executor executor,
      Function<TransactionAttempt, CompletableFuture<T>> body) {
    this.calls = calls;
    this.environment = environment;
    this.turns = new TransactionTurns(calls, environment.hot, environment.random);
    this.executor = executor;
    this.body = body;
    this.attempt = newAttempt();
  }

  public CompletableFuture<T> start() {
    Futures.onCompletion(result, (value, failure) -> release());
    runBodyAfter(CompletableFuture.allOf());
    return result;
  }

  /** Fails the transaction, but if a commit is in flight, only if that conflicts. */
  public void abort(RuntimeException cause) {
    if (calls.abort(cause)) {
      result.completeExceptionally(cause);
    }
  }

  private TransactionAttempt newAttempt() {
    leftAtStart = calls.leftNanos();
    calls.time().beginAttempt();
    // The body can run again, so a stale row costs the first attempt only a retry.
    return new TransactionAttempt(
        calls, new TransactionReads(calls, conflicts == 0), environment.clock.millis());
  }

  private void runBodyAfter(CompletableFuture<?> prefetch) {
    then(prefetch, fetched -> executor.execute(() -> step(this::runBody)));
  }

  private void runBody() {
    calls.requireNotAborted();
    CompletableFuture<T> returned;
    try {
      returned = body.apply(attempt);
    } catch (Throwable e) { // other JVM languages throw checked exceptions from any function
      returned = failedFuture(e);
    }
    limitDuration(returned);
    Futures.onCompletion(returned, (value, thrown) -> step(() -> bodyEnded(value, thrown)));
  }

  private void limitDuration(CompletableFuture<T> returned) {
    if (!returned.isDone()) {
      Timers.Timer timer =
          environment.timers.schedule(
              BODY_GRACE.plusNanos(calls.leftNanos()),
              () -> {
                CapstanException overdue = calls.time().overdue();
                if (calls.abort(overdue)) {
                  finish(() -> result.completeExceptionally(overdue));
                }
              });
      Futures.onCompletion(
          CompletableFuture.anyOf(returned, result), (value, thrown) -> timer.cancel());
    }
  }

  private void bodyEnded(T value, @Nullable Throwable thrown) {
    attempt.end();
    bodyNanos = leftAtStart - calls.leftNanos();
    if (thrown != null) {
      validateAfter(thrown);
      return;
    }
    try {
      attempt.requireComplete();
    } catch (IllegalStateException e) {
      validateAfter(e);
      return;
    }
    LockSet locks = attempt.lockSet();
    if (attempt.hasWrites() && turns.isAdvisable(locks)) {
      commitInTurn(value, locks);
    } else {
      commit(value, locks);
    }
  }

  /** Queues instead of sending a commit that would probably fail. The body has shown its keys. */
  private void commitInTurn(T value, LockSet locks) {
    then(
        awaitTurn(locks),
        turn -> {
          if (turn.isPresent() && turn.get().stale() != null && hasTimeForBody()) {
            contended = turn.get().stale();
            calls.time().conflicted(contended, conflicts, false);
            runBodyIn(turn.get());
          } else {
            leftAtStart = calls.leftNanos() + bodyNanos;
            commit(value, locks);
          }
        });
  }

  private CompletableFuture<Optional<Turn>> awaitTurn(LockSet locks) {
    return turns.await(locks, bodyNanos, () -> spareNanos() > 0 && hasTimeForBody());
  }

  private boolean hasTimeForBody() {
    return calls.leftNanos() > bodyNanos * 5 / 4;
  }

  private void runBodyIn(Turn turn) {
    TransactionAttempt previous = attempt;
    previous.release();
    attempt = newAttempt();
    runBodyAfter(attempt.prefetch(previous, turn.rows()));
  }

  private long spareNanos() {
    return attempts.spareNanos(calls.leftNanos(), calls.limit());
  }

  private void release() {
    attempt.release();
    turns.release();
  }

  /** Propagates the body's exception, unless it may result from inconsistent reads. */
  private void validateAfter(Throwable thrown) {
    if (!mayStemFromReads(thrown)) {
      fail(thrown);
      return;
    }
    then(
        attempt
            .validate()
            .exceptionallyCompose(failure -> failedFuture(unvalidated(thrown, failure))),
        conflict -> conflict.ifPresentOrElse(this::retry, () -> fail(thrown)));
  }

  private static Throwable unvalidated(Throwable thrown, Throwable failure) {
    return Futures.unwrap(failure) instanceof CapstanException e
        ? CapstanException.of(
            e.failure(),
            "%s; the body threw %s, but its reads could not be validated"
                .formatted(e.error().getMessage(), thrown))
        : failure;
  }

  /** Commits, unless a retry was so slow that the response might miss the deadline. */
  private void commit(T value, LockSet locks) {
    long left = calls.leftNanos();
    // Half of the attempt's minimum reserve was meant for its reads.
    if (contended != null
        && (attempt.hasWrites() || !attempt.readsOneSnapshot())
        && commits.spareNanos(left, calls.limit().dividedBy(2)) <= 0) {
      throw calls.time().tooLateToRetry(contended);
    }
    then(
        attempt.commit(turns.onlyHotRow(locks)),
        conflict -> {
          if (conflict.isEmpty()) {
            turns.committed(locks);
            finish(() -> result.complete(value));
          } else {
            commits.record(left - calls.leftNanos());
            retry(conflict.get());
          }
        });
  }

  private void retry(TransactionConflict conflict) {
    turns.conflicted(conflict);
    release();
    calls.requireNotAborted();
    conflicts++;
    contended = conflict;
    calls.time().conflicted(conflict, conflicts, mayRetryFromSnapshot());
    long attemptNanos = leftAtStart - calls.leftNanos();
    attempts.record(attemptNanos);
    if (attempt.hasWrites() && turns.areAvailable()) {
      then(
          awaitTurn(attempt.lockSet()),
          turn ->
              turn.filter(granted -> hasTimeForBody())
                  .ifPresentOrElse(this::runBodyIn, () -> backOff(conflict, attemptNanos)));
    } else {
      backOff(conflict, attemptNanos);
    }
  }

  private void backOff(TransactionConflict conflict, long attemptNanos) {
    turns.release();
    TransactionAttempt previous = attempt;
    long spare = spareNanos();
    // A reader retries from a snapshot, so it needs neither a pause nor time for a commit.
    boolean fromSnapshot = !triedHold && !previous.hasWrites();
    if (spare <= 0 && !(fromSnapshot && mayRetryFromSnapshot() && hasTimeForBody())) {
      throw calls.time().tooLateToRetry(conflict);
    }
    boolean holds = needsHold(attemptNanos);
    triedHold |= fromSnapshot && holds;
    CompletableFuture<?> pause =
        fromSnapshot
            ? CompletableFuture.allOf()
            : environment.timers.delay(
                Duration.ofNanos(
                    new ConflictBackoff(environment.random)
                        .delayNanos(conflicts, attemptNanos, spare)));
    then(
        pause,
        paused -> {
          attempt = newAttempt();
          runBodyAfter(attempt.prefetch(previous, holds));
        });
  }

  private boolean mayRetryFromSnapshot() {
    return !attempt.hasWrites() && calls.isEnabled(Feature.SNAPSHOT_READS);
  }

  /**
   * Returns false if a reader should first try a snapshot of the keys that it has read. A hold
   * involves every shard, and is needed only if the body reads other rows this time.
   */
  private boolean needsHold(long attemptNanos) {
    return conflicts > 1
        || !mayRetryFromSnapshot()
        || attempt.hasScanned()
        || spareNanos() <= 2 * attemptNanos;
  }

  private <R> void then(CompletableFuture<R> stage, Consumer<R> next) {
    Futures.onCompletion(
        stage,
        (value, failure) ->
            step(failure == null ? () -> next.accept(value) : () -> fail(Futures.unwrap(failure))));
  }

  private void step(Runnable step) {
    try {
      if (result.isDone()) {
        release();
      } else {
        step.run();
      }
    } catch (Throwable e) {
      fail(e);
    }
  }

  private void fail(Throwable cause) {
    if (restarted || !failureOf(cause).equals(Optional.of(Failure.KEYSPACE_GONE))) {
      finish(() -> result.completeExceptionally(cause));
      return;
    }
    restarted = true; // the cached view predated the keyspace, and has been refreshed
    release();
    calls.forgetKeyspaces();
    attempt = newAttempt();
    runBodyAfter(CompletableFuture.allOf());
  }

  private void finish(Runnable completion) {
    release();
    try {
      executor.execute(completion);
    } catch (RuntimeException rejected) {
      completion.run(); // the outcome of a commit must not be lost
    }
  }

  /** Returns false for an interrupt, outage or unknown outcome, which reads cannot cause. */
  private static boolean mayStemFromReads(Throwable thrown) {
    return !(thrown instanceof InterruptedException)
        && failureOf(thrown)
            .map(failure -> failure.definite() && !failure.retryable())
            .orElse(true);
  }

  /** Returns the code of a failed request, whose exception the body may have wrapped. */
  private static Optional<Failure> failureOf(Throwable thrown) {
    return Stream.iterate(thrown, Objects::nonNull, Throwable::getCause)
        .limit(CAUSES_MAX)
        .filter(CapstanException.class::isInstance)
        .map(cause -> ((CapstanException) cause).failure())
        .findFirst();
  }
}
