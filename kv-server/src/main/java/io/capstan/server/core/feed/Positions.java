package io.capstan.server.core.feed;

import io.capstan.log.v1.FeedBatch;
import io.capstan.ring.FeedPositions;

/**
 * The positions of changes. From the highest bits on, a position has:
 *
 * <pre>
 *   batch number (47 bits)  slice of the batch's first change (8)  ordinal in the batch (8)
 * </pre>
 *
 * <p>A slice's batch numbers increase even when it migrates, so no two shards issue the same
 * position. They also keep pace with shard time, so that merged feeds are trimmed in order of age.
 */
public final class Positions {
  static final int BATCH_CHANGES_MAX = 1 << Byte.SIZE;

  private static final int NUMBER_SHIFT = 2 * Byte.SIZE;

  private Positions() {}

  /** Returns the position of a new batch. */
  static long ofBatch(long end, long wallMillis, int slice) {
    return Math.max(end, ofTime(wallMillis)) | ((long) slice << Byte.SIZE);
  }

  /** Returns the lowest position of the changes from a time on. */
  public static long ofTime(long wallMillis) {
    return FeedPositions.at(wallMillis);
  }

  /** Returns the lowest position of the next batch number. */
  static long endAfter(long position) {
    return ((position >> NUMBER_SHIFT) + 1) << NUMBER_SHIFT;
  }

  /** Returns the position of the batch that contains a position. */
  static long batchOf(long position) {
    return position & -BATCH_CHANGES_MAX;
  }

  static long of(FeedBatch batch) {
    return batchOf(batch.getChanges(0).getEvent().getPosition());
  }

  /** Returns the lowest position that the next batch can have. */
  public static long after(FeedBatch batch) {
    return of(batch) + BATCH_CHANGES_MAX;
  }
}
