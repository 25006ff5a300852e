package io.capstan.client.retry;

import io.capstan.runtime.Ticker;
import java.util.concurrent.TimeUnit;

/**
 * The start time and deadline of a call, in ticker time.
 *
 * @param retryEndNanos when the call fails unless a node still holds an attempt. It is earlier than
 *     {@code endNanos} only for a prerequisite of other calls, which need the cause of its failure
 *     before their own deadlines
 */
record Deadline(Ticker ticker, long startNanos, long retryEndNanos, long endNanos) {
  private static final long HEDGE_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);
  private static final long RESERVE_MILLIS_MAX = 100;
  private static final long STEP_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(50);
  private static final int STEPS_MIN = 32;

  static Deadline in(long nanos, Ticker ticker) {
    return in(nanos, nanos, ticker);
  }

  static Deadline in(long retryNanos, long nanos, Ticker ticker) {
    long now = ticker.nanos();
    return new Deadline(ticker, now, now + retryNanos, now + nanos);
  }

  boolean isPassed(boolean hasOpenAttempts) {
    return (hasOpenAttempts ? endNanos : retryEndNanos) - ticker.nanos() <= 0;
  }

  /** Returns the ticker time {@code nanos} from now, capped at the next of the two ends. */
  long endOf(long nanos) {
    long now = ticker.nanos();
    return now + Math.min(nanos, (retryEndNanos - now > 0 ? retryEndNanos : endNanos) - now);
  }

  /**
   * Returns when the backoff before a write's retry ends. A backoff that would end just before the
   * deadline is extended to it, because an attempt with no time for a response would turn a
   * definite failure into an unknown outcome.
   *
   * @param lateMillis how late the sweep may notice the end of the backoff, plus the attempt's
   *     round trips between regions
   */
  long endOfPause(long nanos, long lateMillis) {
    long responseNanos =
        Math.min((endNanos - startNanos) / 10, TimeUnit.MILLISECONDS.toNanos(RESERVE_MILLIS_MAX));
    long reserve = responseNanos + TimeUnit.MILLISECONDS.toNanos(lateMillis);
    return leftNanos() - nanos < reserve ? endNanos : endOf(nanos);
  }

  /**
   * Returns how long an attempt waits before other nodes are tried too: a third of the total time
   * and at most 2 s, so that one unresponsive node cannot consume the deadline.
   *
   * @param pollMillis the wait that a long poll asks for, or 0. A node grants at most half of the
   *     time left
   * @param travelNanos the round trips between regions, which no healthy node can beat
   */
  long hedgeNanos(long nowNanos, int pollMillis, long travelNanos) {
    long left = endNanos - nowNanos;
    long usual = Math.min((retryEndNanos - startNanos) / 3, HEDGE_NANOS_MAX);
    long poll =
        Math.min(TimeUnit.MILLISECONDS.toNanos(Integer.toUnsignedLong(pollMillis)), left / 2);
    return Math.min(left, Math.max(usual, poll + travelNanos + usual / 3));
  }

  /**
   * Returns the timeout to send to a node: the time left, rounded down in steps, because only
   * operations with equal headers can be packed.
   */
  long nodeTimeoutNanos(long nowNanos) {
    long total = endNanos - startNanos;
    long step = Math.max(1, Math.min(total / STEPS_MIN, STEP_NANOS_MAX));
    long rounded = total - ((nowNanos - startNanos) / step + 1) * step;
    return rounded < step ? endNanos - nowNanos : rounded;
  }

  /** Returns true if half of the call's total time has passed since {@code sinceNanos}. */
  boolean isHalfSpentSince(long sinceNanos) {
    return ticker.nanos() - sinceNanos >= (endNanos - startNanos) / 2;
  }

  long totalMillis() {
    return TimeUnit.NANOSECONDS.toMillis(retryEndNanos - startNanos);
  }

  long leftNanos() {
    return endNanos - ticker.nanos();
  }
}
