package io.capstan.server.frontend.grpc;

import java.util.concurrent.atomic.LongAdder;

/**
 * The replay window of one stream, which ensures that no frame is processed twice.
 *
 * <p>A client assumes that a rejected write had no effect (writes.md R7). That holds only if a
 * duplicate of the frame cannot succeed after the cause of the rejection has passed. Frames may
 * arrive out of order within a sliding window, as in IPsec (RFC 4303, section 3.4.3).
 *
 * <p>Not thread-safe; gRPC delivers a stream's frames one at a time.
 */
final class SeenFrames {
  /** The number of frame numbers tracked, counting back from the highest. */
  static final int WINDOW = Long.SIZE;

  private final LongAdder dropped;
  private long highest;

  /** Bit i is set if frame {@code highest - i} has arrived. */
  private long seen;

  /** Creates a window that counts the frames that it rejects in {@code dropped}. */
  SeenFrames(LongAdder dropped) {
    this.dropped = dropped;
  }

  /**
   * Records the arrival of a frame.
   *
   * @param number the unsigned frame number, or 0 for an unnumbered frame, which is always accepted
   * @return false if the frame is a duplicate or is older than the window
   */
  boolean add(long number) {
    if (number == 0) {
      return true;
    }
    if (Long.compareUnsigned(number, highest) > 0) {
      long ahead = number - highest;
      seen = fitsWindow(ahead) ? (seen << ahead) | 1 : 1;
      highest = number;
      return true;
    }
    long behind = highest - number;
    if (!fitsWindow(behind) || (seen & (1L << behind)) != 0) {
      dropped.increment();
      return false;
    }
    seen |= 1L << behind;
    return true;
  }

  private static boolean fitsWindow(long distance) {
    return Long.compareUnsigned(distance, WINDOW) < 0;
  }
}
