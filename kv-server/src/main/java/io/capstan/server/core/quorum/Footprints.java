package io.capstan.server.core.quorum;

/** Estimates of the heap that pending replica requests occupy beyond their keys and values. */
public final class Footprints {
  /** A request with its futures, and the quorum operation that waits for the response. */
  public static final int REQUEST_BYTES = 2048;

  /** One row of a request or response that has several. */
  public static final int ROW_BYTES = 384;

  /** The size from which a request counts as large. */
  public static final int LARGE_BYTES = 32 << 10;

  private Footprints() {}

  /** Returns true if a request fits in a queue, whose last eighth is kept for small requests. */
  public static boolean fits(long bytes, long queuedBytes, long limit) {
    return queuedBytes + bytes
        <= (bytes < LARGE_BYTES || queuedBytes == 0 ? limit : limit - limit / 8);
  }
}
