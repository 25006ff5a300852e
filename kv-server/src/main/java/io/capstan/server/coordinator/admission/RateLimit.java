package io.capstan.server.coordinator.admission;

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

  /** Admits and counts one request, or returns false if the rate is exceeded. */
  boolean admit(long nowNanos) {
    while (true) {
      long due = dueNanos.get();
      long ahead = Math.max(0, due - nowNanos) + BURST_NANOS / perSecond;
      if (ahead > BURST_NANOS) {
        return false;
      }
      if (dueNanos.compareAndSet(due, nowNanos + ahead)) {
        return true;
      }
    }
  }
}
