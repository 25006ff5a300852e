package io.capstan.server.storage;

import static java.util.Objects.requireNonNull;

import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.RowStore.Prefetch;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A cursor over one of several key ranges that are being merged. The cursors of a merge share a
 * fixed read-ahead budget, and load a value that exceeds their share only on request. Not
 * thread-safe.
 */
public final class RangeCursor {
  /** The read-ahead of all cursors of a merge. They hold at most twice as much. */
  private static final int READ_AHEAD_BYTES = 2 << 20;

  private final RowStore.View view;
  private final Step step;
  private KeyRange range;
  private Prefetch page;
  private int position = -1;

  private record Step(ScanOrder order, PageLimit limit, int valueBytesMax) {
    List<Prefetch> read(RowStore.View view, List<KeyRange> ranges) {
      return view.scanEach(ranges, order, limit, valueBytesMax);
    }
  }

  private RangeCursor(RowStore.View view, Step step, KeyRange range, Prefetch page) {
    this.view = view;
    this.step = step;
    this.range = range;
    this.page = page;
  }

  /**
   * Returns one cursor per range, positioned before its first entry.
   *
   * @param limit the most that one cursor reads at a time
   */
  public static List<RangeCursor> open(
      RowStore.View view, List<KeyRange> ranges, ScanOrder order, PageLimit limit) {
    int share = Math.max(1, READ_AHEAD_BYTES / Math.max(1, ranges.size()));
    // A single range consumes its values in order, so checking their sizes first saves nothing.
    int valueBytesMax = ranges.size() == 1 ? Integer.MAX_VALUE : share;
    Step step =
        new Step(order, new PageLimit(limit.rows(), Math.min(limit.bytes(), share)), valueBytesMax);
    List<Prefetch> pages = step.read(view, ranges);
    return IntStream.range(0, ranges.size())
        .mapToObj(i -> new RangeCursor(view, step, ranges.get(i), pages.get(i)))
        .toList();
  }

  /** Moves to the next entry, and returns false if there is none. */
  public boolean advance() {
    if (position + 1 == size()
        && (page.unloaded() != null || step.limit().isReachedBy(page.entries()))) {
      range =
          step.order() == ScanOrder.FORWARD
              ? new KeyRange(RowKey.successor(key()), range.to())
              : new KeyRange(range.from(), key());
      page = step.read(view, List.of(range)).get(0);
      position = -1;
    }
    return ++position < size();
  }

  public byte[] key() {
    return isLoaded() ? page.entries().get(position).key() : requireNonNull(page.unloaded());
  }

  /** Returns the current value, which may take a lookup. */
  public byte[] value() {
    return isLoaded() ? page.entries().get(position).value() : requireNonNull(view.get(key()));
  }

  private boolean isLoaded() {
    return position < page.entries().size();
  }

  private int size() {
    return page.entries().size() + (page.unloaded() == null ? 0 : 1);
  }
}
