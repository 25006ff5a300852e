package io.capstan.client;

import io.capstan.client.contention.AttemptBudget;
import io.capstan.client.contention.ConflictBackoff;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The retry loop around a transaction's body. Confined to the calling thread. */
final class TransactionRun<T> {
  private static final int CAUSES_MAX = 16;

  private final TransactionCalls calls;
  private final ConflictBackoff backoff;
  private final Duration deadline;
  private final Function<TransactionContext, T> body;
  private final AttemptBudget attempts = new AttemptBudget();
  private final AttemptBudget commits = new AttemptBudget();
  private @Nullable TransactionKey contended;
  private long leftAtStart;
  private int conflicts;

  TransactionRun(
      TransactionCalls calls,
      ConflictBackoff backoff,
      Duration deadline,
      Function<TransactionContext, T> body) {
    this.calls = calls;
    this.backoff = backoff;
    this.deadline = deadline;
    this.body = body;
  }

  T run() {
    try {
      return untilCommitted();
    } catch (RuntimeException e) {
      if (!failureOf(e).equals(Optional.of(Failure.KEYSPACE_GONE))) {
        throw e;
      }
      return untilCommitted(); // the cached view predated the keyspace, and has been refreshed
    }
  }

  private T untilCommitted() {
    leftAtStart = calls.leftNanos();
    for (var attempt = new TransactionAttempt(calls, Thread.currentThread());
        ;
        attempt = attempt.next()) {
      T result;
      try {
        result = body.apply(attempt);
        attempt.requireComplete();
      } catch (Throwable e) { // other JVM languages throw checked exceptions from any function
        attempt.end();
        Optional<TransactionKey> changed = validateAfter(e, attempt);
        if (changed.isEmpty()) {
          throw e;
        }
        awaitRetry(changed.get());
        continue;
      }
      Optional<TransactionKey> changed = commit(attempt);
      if (changed.isEmpty()) {
        return result;
      }
      awaitRetry(changed.get());
    }
  }

  /** Returns a changed key that may explain why the body threw. */
  private static Optional<TransactionKey> validateAfter(
      Throwable thrown, TransactionAttempt attempt) {
    try {
      return mayStemFromReads(thrown) ? attempt.validate() : Optional.empty();
    } catch (CapstanException e) {
      // The body's exception may result from inconsistent reads, so it must not propagate.
      throw CapstanException.of(
          e.failure(),
          "%s; the body threw %s, but its reads could not be validated"
              .formatted(e.error().getMessage(), thrown));
    }
  }

  /** Commits, unless a retry was so slow that the response might miss the deadline. */
  private Optional<TransactionKey> commit(TransactionAttempt attempt) {
    long left = calls.leftNanos();
    // Half of the attempt's minimum reserve was meant for its reads.
    if (contended != null && commits.spareNanos(left, deadline.dividedBy(2)) <= 0) {
      attempt.end();
      throw outOfTime(contended);
    }
    Optional<TransactionKey> changed = attempt.commit();
    if (changed.isPresent()) {
      commits.record(left - calls.leftNanos());
    }
    return changed;
  }

  private void awaitRetry(TransactionKey changed) {
    conflicts++;
    contended = changed;
    long left = calls.leftNanos();
    attempts.record(leftAtStart - left);
    long spare = attempts.spareNanos(left, deadline);
    if (spare <= 0) {
      throw outOfTime(changed);
    }
    backoff.pause(conflicts, leftAtStart - left, spare);
    leftAtStart = calls.leftNanos();
  }

  private CapstanException outOfTime(TransactionKey changed) {
    return CapstanException.of(
        Failure.TRANSACTION_CONFLICT,
        "the transaction conflicted in all %d attempts within %d ms, last on %s, and wrote nothing; read fewer contended keys, or allow a longer deadline"
            .formatted(conflicts, deadline.toMillis(), changed.describe()));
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
