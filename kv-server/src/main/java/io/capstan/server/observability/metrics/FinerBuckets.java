package io.capstan.server.observability.metrics;

import io.capstan.v1.RequestTotals;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.LongStream;

/**
 * Request counts at the bounds that the console's chart needs in addition to the buckets of the
 * metrics. From 100 ms to 30 s, consecutive bounds of both sets differ by a factor of about 1.5.
 * Thread-safe.
 */
public final class FinerBuckets {
  public static final List<Long> BOUNDS_MICROS =
      LongStream.of(150, 225, 335, 750, 1_000, 1_500, 3_000, 4_500, 6_700, 15_000, 22_000, 30_000)
          .mapToObj(millis -> millis * 1_000)
          .toList();

  /** The requests that exceeded each bound. Counting these costs a fast request one comparison. */
  private final AtomicLongArray longer = new AtomicLongArray(BOUNDS_MICROS.size());

  FinerBuckets() {}

  void add(long nanos) {
    for (int i = 0; i < longer.length() && nanos > BOUNDS_MICROS.get(i) * 1_000; i++) {
      longer.incrementAndGet(i);
    }
  }

  /** Adds the counts to the totals, given the number of requests of any duration. */
  void addTo(RequestTotals.Builder totals, long requests) {
    for (int i = 0; i < longer.length(); i++) {
      if (totals.getFinerCount() == i) {
        totals.addFinerBuilder().setMicros(BOUNDS_MICROS.get(i));
      }
      var within = totals.getFinerBuilder(i);
      within.setRequests(within.getRequests() + Math.max(0, requests - longer.get(i)));
    }
  }
}
