package io.capstan.client.contention;

import java.time.Duration;
import java.util.Arrays;

/**
 * The time that a retry loop reserves for its next attempt, estimated from its recent ones. A write
 * with no time for its response would turn a conflict into an unknown outcome. Not thread-safe.
 */
public final class AttemptBudget {
  private static final int SAMPLES = 8;

  private final long[] recent = new long[SAMPLES];
  private long count;
  private long median;
  private long slowest;

  /** Records the duration of an attempt. */
  public void record(long nanos) {
    recent[(int) (count++ % SAMPLES)] = nanos;
    long[] sorted = Arrays.copyOf(recent, (int) Math.min(count, SAMPLES));
    Arrays.sort(sorted);
    median = sorted[(sorted.length - 1) / 2];
    slowest = sorted[sorted.length - 1];
  }

  /**
   * Returns how long a call can still wait before its next attempt. If the result is not positive,
   * no attempt may start.
   *
   * <p>The reserve is at least a tenth of the deadline, and exceeds a typical attempt. It also
   * covers three times the slowest attempt, but only up to half of the deadline, so that one stall
   * does not fail the calls that follow it.
   */
  public long spareNanos(long leftNanos, Duration deadline) {
    long limit = deadline.toNanos();
    long typical = Math.max(limit / 10, median + median / 4);
    return leftNanos - Math.max(typical, Math.min(3 * slowest, limit / 2));
  }
}
