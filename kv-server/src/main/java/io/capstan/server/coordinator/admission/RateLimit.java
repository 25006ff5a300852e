package io.capstan.server.coordinator.admission;

import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;

/** A rate limiter (generic cell rate algorithm) that allows a one-second burst. Thread-safe. */
final class RateLimit {
  private static final long BURST_NANOS = 1_000_000_000;

  private final int perSecond;

  /** The theoretical arrival time: when the admitted requests are paid off at the steady rate. */
  private final AtomicLong dueNanos;

  RateLimit(int perSecond, long nowNanos) {
    this.perSecond = perSecond;
    this.dueNanos = new AtomicLong(nowNanos);
  }

  int perSecond() {
    return perSecond;
  }

  /** Returns true if all admitted requests were paid off before the given time. */
  boolean isIdleSince(long nanos) {
    return dueNanos.get() - nanos < 0;
  }

  /**
   * Admits requests and returns when they are paid off, or returns empty if not all of them fit.
   */
  OptionalLong charge(int requests, long nowNanos) {
    while (true) {
      long due = dueNanos.get();
      long ahead = Math.max(0, due - nowNanos) + costNanos(requests);
      if (ahead > BURST_NANOS) {
        return OptionalLong.empty();
      }
      if (dueNanos.compareAndSet(due, nowNanos + ahead)) {
        return OptionalLong.of(nowNanos + ahead);
      }
    }
  }

  /**
   * Takes back requests of a charge, at most once per charge. What time has already paid off is not
   * returned, because others may have used that room again.
   */
  void refund(int requests, long paidOffNanos, long nowNanos) {
    dueNanos.addAndGet(-Math.min(costNanos(requests), Math.max(0, paidOffNanos - nowNanos)));
  }

  private long costNanos(int requests) {
    return requests * (BURST_NANOS / perSecond);
  }
}
