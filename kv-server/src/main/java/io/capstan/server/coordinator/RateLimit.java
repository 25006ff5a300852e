package io.capstan.server.coordinator;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Admits so many requests a second, and a second's worth at once (the generic cell rate algorithm).
 *
 * <p>Thread safety: safe for use by several threads.
 */
final class RateLimit {
  private static final long BURST_NANOS = 1_000_000_000;

  private final int perSecond;

  /** When all that were admitted so far would have been due. */
  private final AtomicLong dueNanos;

  RateLimit(int perSecond, long nowNanos) {
    this.perSecond = perSecond;
    this.dueNanos = new AtomicLong(nowNanos);
  }

  int perSecond() {
    return perSecond;
  }

  /** Whether one more is admitted now; then it is counted. */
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
