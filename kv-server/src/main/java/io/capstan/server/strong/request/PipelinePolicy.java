package io.capstan.server.strong.request;

import java.util.concurrent.TimeUnit;

/**
 * The side-effect-free rule for when a shard submits its next log entry.
 *
 * <p>Several entries in flight hide network latency, but only add work when CPU is the limit. Their
 * number therefore depends on the network's round trip, not on commit latency, which also grows
 * with load. Entries are spread evenly over the commit latency: otherwise a burst would use up the
 * window, and the next write would wait for a whole round.
 *
 * @param roundTripNanos the network's round trip to a majority, or 0 if unknown
 * @param commitNanos the latest entry's time from submission to result, or 0 if unknown
 */
record PipelinePolicy(long roundTripNanos, long commitNanos) {
  /** The delay of an entry that must wait until another one completes. */
  static final long NEVER = Long.MAX_VALUE;

  /**
   * The number of requests from which they, rather than the round, dominate the cost of an entry.
   */
  static final int LARGE_BATCH = 64;

  /** Limits a write's wait for its entry to about 3% of a long round trip. */
  private static final int ENTRIES_MAX = 32;

  /** The entries per round on a busy node, which needs larger batches more than shorter waits. */
  private static final int BUSY_ENTRIES = 8;

  /**
   * The ratio of an entry's processing time to the minimum interval between entries, unless the
   * node is busy.
   */
  private static final int PROCESSING_DIVISOR = 4;

  /**
   * The bytes in flight at which no entry is added. Ratis allows 32 MiB, and the added entry can
   * have 10 MiB.
   */
  private static final int BYTES_MAX = 8 << 20;

  private static final long ROUND_TRIP_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long ROUND_TRIP_NANOS_PER_ENTRY = TimeUnit.MILLISECONDS.toNanos(2);

  /**
   * Returns true if a second entry is worth replicating while the first is applied on a fast
   * network.
   */
  boolean overlaps(int entries, long bytes, int queued) {
    return !isDistant(roundTripNanos) && entries == 1 && bytes < BYTES_MAX && queued >= LARGE_BATCH;
  }

  /** Returns true if the network, rather than the CPU, dominates the latency of a round. */
  static boolean isDistant(long roundTripNanos) {
    return roundTripNanos >= ROUND_TRIP_NANOS_MIN;
  }

  /** Returns the maximum number of entries in flight. */
  int window() {
    return !isDistant(roundTripNanos)
        ? 1
        : (int) Math.min(ENTRIES_MAX, roundTripNanos / ROUND_TRIP_NANOS_PER_ENTRY);
  }

  /**
   * Returns how long the next entry must wait, or {@link #NEVER}.
   *
   * @param entries the number of entries in flight
   * @param bytes their total size
   * @param sinceLastNanos the time since the latest submission
   * @param full whether the next entry is full, so that waiting would add nothing to it
   */
  long delayNanos(int entries, long bytes, long sinceLastNanos, boolean full) {
    if (entries >= window() || bytes >= BYTES_MAX) {
      return NEVER;
    }
    if (entries == 0 || full) {
      return 0;
    }
    // The upper limit keeps one stalled entry from delaying the entries after it.
    long round = Math.max(roundTripNanos, Math.min(commitNanos, 2 * roundTripNanos));
    long busySpacing =
        Math.min((round - roundTripNanos) / PROCESSING_DIVISOR, round / BUSY_ENTRIES);
    return Math.max(0, Math.max(round / window(), busySpacing) - sinceLastNanos);
  }
}
