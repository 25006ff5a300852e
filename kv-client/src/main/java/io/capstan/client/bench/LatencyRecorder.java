package io.capstan.client.bench;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.AtomicHistogram;
import org.HdrHistogram.Histogram;

/**
 * Durations in an HdrHistogram. A percentile is too high by less than 1/{@value #SUB_BUCKETS}, and
 * never too low.
 *
 * <p>Thread safety: safe for use by several threads; a reader at the same time sees some of the
 * counts.
 */
public final class LatencyRecorder {
  static final int DIGITS = 2;

  /** For each power of two, with that many digits. */
  static final int SUB_BUCKETS = 128;

  private final Histogram counts = new AtomicHistogram(Long.MAX_VALUE, DIGITS);
  private final AtomicLong max = new AtomicLong();
  private final LongAdder sum = new LongAdder();

  /** Counts one duration; a negative one counts as 0. */
  public void record(long nanos) {
    long value = Math.max(0, nanos);
    counts.recordValue(value);
    max.accumulateAndGet(value, Math::max);
    sum.add(value);
  }

  /** Counts the durations, too, that another one has counted so far. */
  public void add(LatencyRecorder other) {
    counts.add(other.counts);
    max.accumulateAndGet(other.max.get(), Math::max);
    sum.add(other.sum.sum());
  }

  public long count() {
    return counts.getTotalCount();
  }

  /** The mean, exactly; 0 for none. */
  public long meanNanos() {
    return sum.sum() / Math.max(1, count());
  }

  /** The longest duration, exactly; 0 for none. */
  public long maxNanos() {
    return max.get();
  }

  /**
   * A duration that at least this share of the counted ones do not exceed.
   *
   * @param percent above 0, at most 100
   * @return 0 when nothing was counted
   */
  public long percentileNanos(double percent) {
    if (!(percent > 0 && percent <= 100)) {
      throw new IllegalArgumentException("percentile " + percent + " is not in (0, 100]");
    }
    return Math.min(counts.getValueAtPercentile(percent), max.get());
  }
}
