package io.capstan.history;

import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import java.util.ArrayDeque;
import java.util.List;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.TreeMap;

/**
 * The latest changes that a {@link Tail} has read. A reader that was busy with its previous page
 * continues from here without a request. Not thread-safe.
 */
final class ChangeWindow {
  static final int BYTES_MAX = 4 << 20;

  /** The approximate heap of a change or a page beyond its serialized size. */
  private static final int OVERHEAD_BYTES = 200;

  private final Budget budget;

  /** The changes of each page, by the page's end. */
  private final NavigableMap<Long, List<Change>> pages = new TreeMap<>();

  private long start;

  /** The memory that several windows share. The oldest page of any of them is evicted first. */
  static final class Budget {
    private final Queue<Kept> kept = new ArrayDeque<>();
    private long bytes;
  }

  private record Kept(ChangeWindow window, long end, int bytes) {}

  ChangeWindow(Budget budget, long start) {
    this.budget = budget;
    this.start = start;
  }

  /** Returns the position from which the window has all changes. */
  long start() {
    return start;
  }

  Iterable<List<Change>> since(long position) {
    return pages.tailMap(position, false).values();
  }

  void add(ChangesResult page) {
    long end = ChangePages.end(page);
    int bytes = page.getSerializedSize() + (1 + page.getChangesCount()) * OVERHEAD_BYTES;
    pages.put(end, page.getChangesList());
    budget.kept.add(new Kept(this, end, bytes));
    budget.bytes += bytes;
    while (budget.bytes > BYTES_MAX) {
      Kept oldest = budget.kept.remove();
      budget.bytes -= oldest.bytes();
      oldest.window().discardBefore(oldest.end());
    }
  }

  void discardBefore(long position) {
    pages.headMap(position, true).clear();
    start = Math.max(start, position);
  }
}
