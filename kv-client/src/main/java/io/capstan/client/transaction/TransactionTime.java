package io.capstan.client.transaction;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A transaction's time in its body, in conflicts and in slow requests, which determines the error
 * of a timeout. Thread-safe.
 */
final class TransactionTime {
  private final Duration limit;
  private final LongSupplier leftNanos;

  // Guarded by this. All times are in nanoseconds.
  private int inFlight;
  private long leftAtUpdate;
  private long waited;
  private long ownBeforeAttempt;
  private int conflicts;
  private @Nullable TransactionConflict last;
  private boolean onlyReads;

  TransactionTime(Duration limit, LongSupplier leftNanos) {
    this.limit = limit;
    this.leftNanos = leftNanos;
    this.leftAtUpdate = limit.toNanos();
  }

  /** Counts the time until a response as waiting, once however many requests overlap. */
  <T> CompletableFuture<T> waitingFor(CompletableFuture<T> response) {
    update(1);
    return response.whenComplete((done, failure) -> update(-1));
  }

  private synchronized void update(int requests) {
    long left = leftNanos.getAsLong();
    waited += inFlight > 0 ? leftAtUpdate - left : 0;
    leftAtUpdate = left;
    inFlight += requests;
  }

  /** Returns the time so far during which no request was in flight. */
  private long own() {
    update(0);
    return limit.toNanos() - leftAtUpdate - waited;
  }

  synchronized void beginAttempt() {
    ownBeforeAttempt = own();
  }

  /**
   * Records a conflict, or a row that was stale when its turn came.
   *
   * @param fromSnapshot true for a reader that can retry from a snapshot, which cannot conflict
   */
  synchronized void conflicted(TransactionConflict conflict, int count, boolean fromSnapshot) {
    last = conflict;
    conflicts = count;
    onlyReads = fromSnapshot;
  }

  /**
   * Returns the failure of a transaction whose time has run out. After a conflict, the body is at
   * fault only if this attempt alone has used most of the limit.
   */
  synchronized CapstanException overdue() {
    if (last != null && own() - ownBeforeAttempt <= limit.toNanos() / 4 * 3) {
      return tooLateToRetry(last);
    }
    return own() < waited
        ? slowRequests()
        : CapstanException.of(
            Failure.LIMIT_EXCEEDED,
            "the transaction exceeded its time limit of %d ms, and wrote nothing; move slow work out of it"
                .formatted(limit.toMillis()));
  }

  /** Returns the failure of a transaction that lacks the time to get past a conflict. */
  synchronized CapstanException tooLateToRetry(TransactionConflict conflict) {
    return onlyReads && own() < waited
        ? slowRequests()
        : CapstanException.of(
            Failure.TRANSACTION_CONFLICT,
            "the transaction conflicted in %s within %d ms, last on %s, and wrote nothing; read fewer contended keys, or allow a longer deadline"
                .formatted(
                    conflicts <= 1 ? "its only attempt" : "all " + conflicts + " attempts",
                    limit.toMillis(),
                    conflict.describe()));
  }

  private CapstanException slowRequests() {
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "the transaction waited for the cluster for %d ms of its time limit of %d ms, and wrote nothing; try again, make fewer requests in it, or allow a longer deadline"
            .formatted(Duration.ofNanos(waited).toMillis(), limit.toMillis()));
  }
}
