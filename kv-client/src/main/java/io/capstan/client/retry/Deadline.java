package io.capstan.client.retry;

import io.capstan.runtime.Ticker;
import java.util.concurrent.TimeUnit;

/** The start time and deadline of a call, in ticker time. */
record Deadline(Ticker ticker, long startNanos, long endNanos) {
  private static final long ATTEMPT_SECONDS_MAX = 2;
  private static final long RESERVE_MILLIS_MAX = 100;

  static Deadline in(long nanos, Ticker ticker) {
    long now = ticker.nanos();
    return new Deadline(ticker, now, now + nanos);
  }

  boolean isPassed() {
    return leftNanos() <= 0;
  }

  /** Returns the ticker time {@code nanos} from now, capped at the deadline. */
  long endOf(long nanos) {
    return ticker.nanos() + Math.min(nanos, leftNanos());
  }

  /**
   * Returns when the backoff before a write's retry ends. A backoff that would end just before the
   * deadline is extended to it, because an attempt with no time for a response would turn a
   * definite failure into an unknown outcome.
   *
   * @param lateMillis how late the sweep may notice the end of the backoff
   */
  long endOfPause(long nanos, long lateMillis) {
    long responseNanos =
        Math.min((endNanos - startNanos) / 10, TimeUnit.MILLISECONDS.toNanos(RESERVE_MILLIS_MAX));
    long reserve = responseNanos + TimeUnit.MILLISECONDS.toNanos(lateMillis);
    return leftNanos() - nanos < reserve ? endNanos : endOf(nanos);
  }

  /**
   * Returns the timeout for an attempt that starts now: a third of the total time and at most
   * {@value #ATTEMPT_SECONDS_MAX} s, so that one unresponsive node cannot consume the deadline.
   */
  long attemptNanos() {
    long third = (endNanos - startNanos) / 3;
    return Math.min(leftNanos(), Math.min(third, TimeUnit.SECONDS.toNanos(ATTEMPT_SECONDS_MAX)));
  }

  long totalMillis() {
    return TimeUnit.NANOSECONDS.toMillis(endNanos - startNanos);
  }

  long elapsedNanos() {
    return ticker.nanos() - startNanos;
  }

  private long leftNanos() {
    return endNanos - ticker.nanos();
  }
}
