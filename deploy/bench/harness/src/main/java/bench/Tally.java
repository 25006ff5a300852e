package bench;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * The outcomes of the operations that completed in one interval. Thread-safe.
 *
 * @param puts the latencies of successful writes, in nanoseconds
 * @param gets the latencies of successful gets and scans, in nanoseconds
 * @param misses the number of successful gets that found no value
 * @param failures the failed operations, which are not part of the latencies
 */
record Tally(Histogram puts, Histogram gets, AtomicLong misses, Failures failures) {
  private static final long MAX_NANOS = TimeUnit.MINUTES.toNanos(1);

  Tally() {
    this(histogram(), histogram(), new AtomicLong(), new Failures());
  }

  private static Histogram histogram() {
    return new ConcurrentHistogram(MAX_NANOS, 3);
  }

  void recordPut(long nanos) {
    puts.recordValue(Math.min(nanos, MAX_NANOS));
  }

  void recordGet(long nanos, boolean found) {
    gets.recordValue(Math.min(nanos, MAX_NANOS));
    if (!found) {
      misses.incrementAndGet();
    }
  }

  /** Returns the latencies of puts and gets together. */
  Histogram all() {
    Histogram all = puts.copy();
    all.add(gets);
    return all;
  }
}
