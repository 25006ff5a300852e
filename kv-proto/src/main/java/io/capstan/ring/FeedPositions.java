package io.capstan.ring;

/** The relation between time and the positions of a slice's changes in a feed. */
public final class FeedPositions {
  /** Allows for 16 batches per millisecond, each with 65,536 positions. Stored feeds rely on it. */
  private static final long POSITIONS_PER_MILLI = 1L << 20;

  /**
   * A time in the year 2109, which leaves half of the positions for a shard whose time is wrong.
   */
  private static final long MILLIS_MAX = 1L << 42;

  private FeedPositions() {}

  /** Returns the lowest position of the changes from a time on. */
  public static long at(long wallMillis) {
    return Math.min(wallMillis, MILLIS_MAX) * POSITIONS_PER_MILLI;
  }
}
