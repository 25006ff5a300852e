package io.capstan.client.bench;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.AtomicHistogram;
import org.HdrHistogram.Histogram;

/**
 * A latency histogram backed by HdrHistogram. Percentiles are never underestimated, and are
 * overestimated by less than 1/{@value #SUB_BUCKETS}.
 *
 * <p>Thread-safe. A concurrent reader may see only some of the updates.
 */
public final class LatencyRecorder {
  static final int DIGITS = 2;

  /** The number of buckets per power of two at a precision of {@link #DIGITS}. */
  static final int SUB_BUCKETS = 128;

  private final Histogram counts = new AtomicHistogram(Long.MAX_VALUE, DIGITS);
  private final AtomicLong max = new AtomicLong();
  private final LongAdder sum = new LongAdder();

  /** Records a duration. A negative duration is recorded as 0. */
  public void record(long nanos) {
    long value = Math.max(0, nanos);
    counts.recordValue(value);
    max.accumulateAndGet(value, Math::max);
    sum.add(value);
  }

  /** Adds all durations that {@code other} has recorded so far. */
  public void add(LatencyRecorder other) {
    counts.add(other.counts);
    max.accumulateAndGet(other.max.get(), Math::max);
    sum.add(other.sum.sum());
  }

  public long count() {
    return counts.getTotalCount();
  }

  /** Returns the exact mean, or 0 if nothing was recorded. */
  public long meanNanos() {
    return sum.sum() / Math.max(1, count());
  }

  /** Returns the exact maximum, or 0 if nothing was recorded. */
  public long maxNanos() {
    return max.get();
  }

  /**
   * Returns the duration at the given percentile, or 0 if nothing was recorded.
   *
   * @param percent greater than 0 and at most 100
   */
  public long percentileNanos(double percent) {
    if (!(percent > 0 && percent <= 100)) {
      throw new IllegalArgumentException("percentile " + percent + " is not in (0, 100]");
    }
    return Math.min(counts.getValueAtPercentile(percent), max.get());
  }
}
