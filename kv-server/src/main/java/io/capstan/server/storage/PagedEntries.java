package io.capstan.server.storage;

import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/** An iterator over a range of a view that holds one page in memory at a time. Not thread-safe. */
final class PagedEntries implements Iterator<Entry> {
  private final RowStore.View view;
  private final ScanOrder order;
  private final PageLimit limit;
  private byte[] from;
  private byte[] to;
  private List<Entry> page = List.of();
  private int next;
  private boolean last;

  PagedEntries(RowStore.View view, KeyRange range, ScanOrder order, PageLimit limit) {
    this.view = view;
    this.from = range.from();
    this.to = range.to();
    this.order = order;
    this.limit = limit;
  }

  @Override
  public boolean hasNext() {
    if (next == page.size() && !last) {
      take(view.scan(from, to, order, limit));
    }
    return next < page.size();
  }

  private void take(List<Entry> entries) {
    page = entries;
    next = 0;
    last = !limit.isReachedBy(page);
    if (!last) {
      continueAfter(page.get(page.size() - 1).key());
    }
  }

  private void continueAfter(byte[] key) {
    if (order == ScanOrder.FORWARD) {
      from = RowKey.successor(key);
    } else {
      to = key;
    }
  }

  @Override
  public Entry next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    return page.get(next++);
  }
}
