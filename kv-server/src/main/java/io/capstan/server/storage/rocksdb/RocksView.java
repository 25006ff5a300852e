package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.RowStore.Prefetch;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.storage.StoreClosedException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;

/**
 * A {@link RowStore.View} backed by a RocksDB snapshot.
 *
 * <p>Only {@link RocksRowStore} frees its native memory, exactly once. Thread-safe. Each call takes
 * the store's lock and then the view's, so the view cannot be freed during a read.
 */
final class RocksView implements RowStore.View {
  /**
   * The maximum number of RocksDB tombstones that a multi-range iterator skips before giving up.
   */
  private static final int DELETED_ROWS_MAX = 64;

  /** The number of tombstones in a row after which a scan consults the {@link EmptyRanges}. */
  private static final int DELETED_RUN_MAX = 128;

  private static final int UNLIMITED = 0;

  private final RocksRowStore store;
  private final RocksDB db;
  private final Snapshot snapshot;
  private final ReadOptions readOptions;
  private final boolean fillsCache;
  private final EmptyRanges emptyRanges;
  private final EmptyRanges.Position position;
  private boolean freed;

  /** Takes a snapshot. The caller must keep the database open during the call. */
  RocksView(RocksRowStore store, OpenRocks open, boolean fillsCache) {
    this.store = store;
    this.db = open.db();
    this.emptyRanges = open.emptyRanges();
    long writesSettled = emptyRanges.writesSettled();
    this.snapshot = db.getSnapshot();
    this.position = new EmptyRanges.Position(writesSettled, snapshot.getSequenceNumber());
    this.fillsCache = fillsCache;
    this.readOptions = new ReadOptions().setSnapshot(snapshot).setFillCache(fillsCache);
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return store.whileOpen(open -> getUnlessFreed(key)).orElse(null);
  }

  @Override
  public List<Entry> scan(byte[] from, byte[] to, ScanOrder order, PageLimit limit) {
    RocksPage page = new RocksPage(new KeyRange(from, to), order, limit, RocksPage.ANY_SIZE);
    return store.whileOpen(open -> completeUnlessFreed(page).entries());
  }

  @Override
  public List<Prefetch> scanEach(
      List<KeyRange> ranges, ScanOrder order, PageLimit limit, int valueBytesMax) {
    return store.whileOpen(open -> scanEachUnlessFreed(ranges, order, limit, valueBytesMax));
  }

  @Override
  public void close() {
    store.end(this);
  }

  synchronized void free() {
    freed = true;
    readOptions.close();
    db.releaseSnapshot(snapshot);
    snapshot.close();
  }

  private synchronized Optional<byte[]> getUnlessFreed(byte[] key) throws RocksDBException {
    requireUsable();
    return Optional.ofNullable(db.get(readOptions, key));
  }

  /** Reads the rest of a page. Only a long run of tombstones needs more than one iterator. */
  private synchronized Prefetch completeUnlessFreed(RocksPage page) throws RocksDBException {
    requireUsable();
    boolean ended = false;
    while (!ended && !isEmpty(page.rest())) {
      ended = iterate(page.rest(), page.order(), DELETED_RUN_MAX, page::fill) || !addNext(page);
    }
    return page.result();
  }

  /** Adds the entry after a run of tombstones. Returns false if the page or the range has ended. */
  private boolean addNext(RocksPage page) throws RocksDBException {
    ScanOrder order = page.order();
    KeyRange rest = page.rest();
    while (!isEmpty(rest)) {
      KeyRange part = emptyRanges.firstUnknown(rest, order, position);
      if (isEmpty(part)) {
        return false;
      }
      Optional<Boolean> continues =
          iterate(part, order, UNLIMITED, rows -> addFirst(page, part, rows));
      if (continues.isPresent()) {
        return continues.get();
      }
      rest =
          order == ScanOrder.FORWARD
              ? new KeyRange(part.to(), rest.to())
              : new KeyRange(rest.from(), part.from());
    }
    return false;
  }

  /** Records the gap before a part's first entry, and adds that entry. Empty if there is none. */
  private Optional<Boolean> addFirst(RocksPage page, KeyRange part, RocksIterator rows)
      throws RocksDBException {
    if (!rows.isValid()) {
      rows.status(); // An unreadable block also invalidates the iterator.
      emptyRanges.foundEmpty(part, position);
      return Optional.empty();
    }
    emptyRanges.foundEmpty(
        page.order() == ScanOrder.FORWARD
            ? new KeyRange(part.from(), rows.key())
            : new KeyRange(RowKey.successor(rows.key()), part.to()),
        position);
    return Optional.of(page.add(rows));
  }

  private interface Iteration<T> {
    T run(RocksIterator rows) throws RocksDBException;
  }

  /**
   * Opens an iterator at the first entry of a range. It never steps over keys outside the range.
   */
  private <T> T iterate(KeyRange range, ScanOrder order, int skipsMax, Iteration<T> iteration)
      throws RocksDBException {
    try (Slice start = new Slice(range.from());
        Slice end = new Slice(range.to());
        ReadOptions options =
            new ReadOptions()
                .setSnapshot(snapshot)
                .setFillCache(fillsCache)
                .setMaxSkippableInternalKeys(skipsMax)
                .setIterateLowerBound(start)
                .setIterateUpperBound(end);
        RocksIterator rows = db.newIterator(options)) {
      if (order == ScanOrder.FORWARD) {
        rows.seekToFirst();
      } else {
        rows.seekToLast();
      }
      return iteration.run(rows);
    }
  }

  /**
   * Scans all ranges with one iterator, because creating an iterator costs more than reading a few
   * rows. The iterator is unbounded, so it gives up after many tombstones, which may be outside the
   * range. That range is then completed with a bounded iterator.
   */
  private synchronized List<Prefetch> scanEachUnlessFreed(
      List<KeyRange> ranges, ScanOrder order, PageLimit limit, int valueBytesMax)
      throws RocksDBException {
    requireUsable();
    if (ranges.size() == 1) {
      return List.of(
          completeUnlessFreed(new RocksPage(ranges.get(0), order, limit, valueBytesMax)));
    }
    List<Prefetch> pages = new ArrayList<>(ranges.size());
    try (ReadOptions options =
            new ReadOptions()
                .setSnapshot(snapshot)
                .setFillCache(fillsCache)
                .setMaxSkippableInternalKeys(DELETED_ROWS_MAX);
        RocksIterator rows = db.newIterator(options)) {
      for (KeyRange range : ranges) {
        RocksPage page = new RocksPage(range, order, limit, valueBytesMax);
        boolean ended = isEmpty(range) || page.fill(seek(rows, range, order));
        pages.add(ended ? page.result() : completeUnlessFreed(page));
      }
    }
    return Collections.unmodifiableList(pages);
  }

  private static RocksIterator seek(RocksIterator rows, KeyRange range, ScanOrder order) {
    if (order == ScanOrder.FORWARD) {
      rows.seek(range.from());
    } else {
      rows.seekForPrev(range.to());
      if (rows.isValid() && Arrays.equals(rows.key(), range.to())) {
        rows.prev();
      }
    }
    return rows;
  }

  private static boolean isEmpty(KeyRange range) {
    return Arrays.compareUnsigned(range.from(), range.to()) >= 0;
  }

  private void requireUsable() {
    if (freed) {
      throw new StoreClosedException("the view is closed");
    }
  }
}
