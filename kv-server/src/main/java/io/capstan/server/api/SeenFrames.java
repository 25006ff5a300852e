package io.capstan.server.api;

/**
 * The numbers of the frames that have arrived on one stream, so that none is served twice.
 *
 * <p>A client takes a refusal to mean that its write has not happened (protocols.md R7). That is
 * only true if no second copy of the frame can be served after the reason for the refusal has
 * passed. Frames may arrive out of order, within a sliding window like that of IPsec (RFC 4303,
 * section 3.4.3).
 *
 * <p>Thread safety: none; gRPC hands over a stream's frames one at a time.
 */
final class SeenFrames {
  /** How many numbers are remembered, up to the highest. */
  static final int WINDOW = Long.SIZE;

  private long highest;

  /** Bit i is set if frame {@code highest - i} has arrived. */
  private long seen;

  /**
   * Notes the arrival of a frame.
   *
   * @param number unsigned; 0 for a frame without a number, which is always new
   * @return false if it has arrived before, or is too late to tell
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
      return false;
    }
    seen |= 1L << behind;
    return true;
  }

  private static boolean fitsWindow(long distance) {
    return Long.compareUnsigned(distance, WINDOW) < 0;
  }
}
