package io.capstan.server.core.quorum;

import io.capstan.server.core.Row;
import org.jspecify.annotations.Nullable;

/** Estimates of the heap that replica requests and their rows occupy. */
public final class Footprints {
  /** The overhead of a request: its futures, and the quorum operation that waits for it. */
  public static final int REQUEST_BYTES = 2048;

  /** The overhead of one row in a request or response that has several. */
  public static final int ROW_BYTES = 384;

  /** The size from which a request counts as large. */
  public static final int LARGE_BYTES = 32 << 10;

  /** A CRDT's state is held as received, decoded and merged. */
  private static final int STATE_COPIES = 3;

  private Footprints() {}

  /** Returns the heap that a read needs for a row, which is null if absent. */
  public static long of(@Nullable Row row) {
    return row == null
        ? 0
        : ROW_BYTES + (long) row.payload().size() * (row.isCrdt() ? STATE_COPIES : 1);
  }

  /** Returns true if a request fits in a queue, whose last eighth is kept for small requests. */
  public static boolean fits(long bytes, long queuedBytes, long limit) {
    return queuedBytes + bytes
        <= (bytes < LARGE_BYTES || queuedBytes == 0 ? limit : limit - limit / 8);
  }
}
