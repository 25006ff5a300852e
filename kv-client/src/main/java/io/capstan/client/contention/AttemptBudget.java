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
  private long secondSlowest;

  /** Records the duration of an attempt. */
  public void record(long nanos) {
    recent[(int) (count++ % SAMPLES)] = nanos;
    long[] sorted = Arrays.copyOf(recent, (int) Math.min(count, SAMPLES));
    Arrays.sort(sorted);
    median = sorted[(sorted.length - 1) / 2];
    slowest = sorted[sorted.length - 1];
    secondSlowest = sorted.length > 1 ? sorted[sorted.length - 2] : 0;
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
    return leftNanos - reserve(median, slowest, deadline);
  }

  /**
   * Like {@link #spareNanos}, for a call that has made no attempt yet. Ignores the slowest attempt,
   * so that one stall of another call never refuses this one.
   */
  public long firstSpareNanos(long leftNanos, Duration deadline) {
    return leftNanos - reserve(Math.min(median, secondSlowest), secondSlowest, deadline);
  }

  private static long reserve(long median, long slowest, Duration deadline) {
    long limit = deadline.toNanos();
    long typical = Math.max(limit / 10, median + median / 4);
    return Math.max(typical, Math.min(3 * slowest, limit / 2));
  }
}
