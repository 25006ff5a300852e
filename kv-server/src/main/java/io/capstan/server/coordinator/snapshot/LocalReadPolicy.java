package io.capstan.server.coordinator.snapshot;

import java.time.Duration;

/**
 * The choice of the snapshot reads that try this node's replicas before the leaders. It affects
 * only their cost. Thread-safe.
 */
final class LocalReadPolicy {
  /**
   * The time between reads from which they go to the leaders. A follower that serves a read gets
   * its entries in smaller batches for ten seconds, which costs more than an occasional read saves.
   */
  static final Duration INTERVAL_MAX = Duration.ofMillis(100);

  /** The most reads that skip the replicas after a failure, as when their rows keep changing. */
  private static final int SKIPS_MAX = 63;

  /** The round trips that a read at the leaders takes, by which a caller's reads are apart. */
  private static final int ROUND_TRIPS_AT_LEADERS = 4;

  private boolean hasRead;
  private long lastNanos;
  private int skips;
  private int nextSkips;

  /** Records a read that this node has the replicas for, and returns true if it should try them. */
  synchronized boolean admits(long nowNanos, long roundTripNanos) {
    long intervalMax = INTERVAL_MAX.toNanos() + ROUND_TRIPS_AT_LEADERS * roundTripNanos;
    boolean isFrequent = hasRead && nowNanos - lastNanos < intervalMax;
    hasRead = true;
    lastNanos = nowNanos;
    if (skips > 0) {
      skips--;
      return false;
    }
    return isFrequent;
  }

  synchronized void succeeded() {
    skips = 0;
    nextSkips = 0;
  }

  /** Records a read that had to go to the leaders. Failures in a row double the backoff. */
  synchronized void failed() {
    skips = nextSkips;
    nextSkips = Math.min(SKIPS_MAX, 2 * nextSkips + 1);
  }
}
