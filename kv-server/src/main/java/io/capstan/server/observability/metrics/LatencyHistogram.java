package io.capstan.server.observability.metrics;

import io.capstan.v1.OperationLatency;
import java.util.concurrent.atomic.AtomicLongArray;

/** A histogram of durations, with four buckets for each power of two. Thread-safe. */
final class LatencyHistogram {
  /** Over two minutes. Longer durations share the last bucket. */
  private static final long MICROS_MAX = (1L << 27) - 1;

  private static final int BUCKETS = bucketOf(MICROS_MAX) + 1;

  /** The counts, followed by the sum of the durations in microseconds. */
  private final AtomicLongArray cells = new AtomicLongArray(BUCKETS + 1);

  void add(long nanos, int count) {
    long micros = Math.max(0, nanos / 1_000);
    cells.addAndGet(bucketOf(Math.min(micros, MICROS_MAX)), count);
    cells.addAndGet(BUCKETS, micros * count);
  }

  /** Returns the contents, without the names of the requests, and optionally clears them. */
  OperationLatency read(boolean clear) {
    var latency = OperationLatency.newBuilder();
    for (int i = 0; i < BUCKETS; i++) {
      if (cells.get(i) > 0) {
        latency.putRequests(upperBound(i), take(i, clear));
      }
    }
    return latency.setTotalMicros(take(BUCKETS, clear)).build();
  }

  private long take(int cell, boolean clear) {
    return clear ? cells.getAndSet(cell, 0) : cells.get(cell);
  }

  private static int bucketOf(long micros) {
    int shift = Math.max(0, 61 - Long.numberOfLeadingZeros(micros));
    return 4 * shift + (int) (micros >> shift);
  }

  private static long upperBound(int bucket) {
    int shift = Math.max(0, bucket / 4 - 1);
    return (bucket - 4L * shift + 1) << shift;
  }
}
