package io.capstan.server.eventual.merkle;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Striped sequence locks, with which a reader detects that a row and its leaf were changed while it
 * read them. Nobody waits for them. A mark holds the number of changes in progress in its low half,
 * and the number of finished changes in its high half. Thread-safe.
 */
final class WriteMarks {
  private static final int STRIPES = 1 << 12;

  private final AtomicLongArray marks = new AtomicLongArray(STRIPES);

  void begin(int subrange) {
    marks.incrementAndGet(subrange % STRIPES);
  }

  void end(int subrange) {
    marks.addAndGet(subrange % STRIPES, (1L << Integer.SIZE) - 1);
  }

  long get(int subrange) {
    return marks.get(subrange % STRIPES);
  }

  static boolean isIdle(long mark) {
    return (int) mark == 0;
  }
}
