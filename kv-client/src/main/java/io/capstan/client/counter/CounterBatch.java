package io.capstan.client.counter;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The additions that share one write of a running total. The write has the deadline of the last
 * addition, and the others time out on their own. Thread-safe.
 */
final class CounterBatch {
  @GuardedBy("this")
  private final Deque<Member> pending = new ArrayDeque<>();

  @GuardedBy("this")
  private OptionalLong timedOutTotal = OptionalLong.empty();

  @GuardedBy("this")
  private boolean timeoutsStopped;

  record Addition(
      CounterRow counter,
      long delta,
      Duration lease,
      long deadlineNanos,
      CompletableFuture<Void> promise) {
    void complete(@Nullable Throwable failure) {
      if (failure == null) {
        promise.complete(null);
      } else {
        CapstanException cause = CapstanException.from(failure);
        fail(cause.failure(), cause.error().getMessage());
      }
    }

    /** Fails the addition without a retry handle, because later writes replace the total. */
    void fail(Failure failure, String message) {
      promise.completeExceptionally(CapstanException.of(failure, message));
    }
  }

  private record Member(Addition addition, long total) {}

  /** Appends an addition and the total that includes it. Deadlines must not decrease. */
  synchronized void add(Addition addition, long total) {
    pending.add(new Member(addition, total));
  }

  /** Fails the additions whose deadline has passed, unless the write's has passed too. */
  void expire(long nowNanos) {
    for (Addition due = takeDue(nowNanos); due != null; due = takeDue(nowNanos)) {
      due.fail(
          Failure.OUTCOME_UNKNOWN,
          "the deadline passed while the addition was being written; do not repeat it, because this client's next addition to the counter includes it");
    }
  }

  private synchronized @Nullable Addition takeDue(long nowNanos) {
    if (timeoutsStopped || pending.isEmpty()) {
      return null;
    }
    long deadline = pending.getFirst().addition().deadlineNanos();
    if (deadline - nowNanos > 0 || pending.getLast().addition().deadlineNanos() - nowNanos <= 0) {
      return null;
    }
    Member due = pending.remove();
    timedOutTotal = OptionalLong.of(due.total());
    return due.addition();
  }

  /** Stops the timeouts, and returns the total up to the last addition that timed out, if any. */
  synchronized OptionalLong stopTimeouts() {
    timeoutsStopped = true;
    return timedOutTotal;
  }

  /** Completes the additions that have not timed out, with the outcome of the write. */
  void complete(@Nullable Throwable failure) {
    List<Member> members;
    synchronized (this) {
      members = List.copyOf(pending);
      pending.clear();
    }
    members.forEach(member -> member.addition().complete(failure));
  }
}
