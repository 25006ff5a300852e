package io.capstan.server.eventual.ingest;

import io.capstan.server.observability.progress.Progress;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.storage.RowStore.Entry;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Queue;

/** The rows of one slice as they arrive, with throttling and progress reports. Not thread-safe. */
final class IncomingRows implements Iterator<Entry> {
  private static final long REPORT_BYTES = 256 << 10;

  private final Iterator<Entry> rows;
  private final IoBudget throttle;
  private final Progress progress;
  private final Queue<Entry> readAhead = new ArrayDeque<>();
  private long expectedBytes;
  private long unreportedBytes;

  /** Creates an instance that advances the progress by at most {@code expectedBytes}. */
  IncomingRows(Iterator<Entry> rows, IoBudget throttle, Progress progress, long expectedBytes) {
    this.rows = rows;
    this.throttle = throttle;
    this.progress = progress;
    this.expectedBytes = expectedBytes;
  }

  /** Returns true if the rows have at least the given size. Must precede the iteration. */
  boolean hasAtLeast(long bytes) {
    long found = 0;
    while (found < bytes && rows.hasNext()) {
      Entry row = rows.next();
      readAhead.add(row);
      found += row.bytes();
    }
    return found >= bytes;
  }

  @Override
  public boolean hasNext() {
    return !readAhead.isEmpty() || rows.hasNext();
  }

  @Override
  public Entry next() {
    Entry row = readAhead.isEmpty() ? rows.next() : readAhead.remove();
    unreportedBytes += row.bytes();
    if (unreportedBytes >= REPORT_BYTES) {
      report();
    }
    return row;
  }

  /** Reports the last rows, and the expected bytes that did not have to be copied. */
  void finish() {
    report();
    progress.skip(expectedBytes);
  }

  private void report() {
    try {
      throttle.acquire(unreportedBytes);
    } catch (InterruptedException e) {
      throw SliceIngestion.canceled();
    }
    long counted = Math.min(unreportedBytes, expectedBytes); // The estimate is compressed.
    progress.advance(counted);
    expectedBytes -= counted;
    unreportedBytes = 0;
  }
}
