package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.RowStore.Prefetch;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.storage.StoreClosedException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;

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

  private static final int ANY_SIZE = Integer.MAX_VALUE;
  private static final byte[] NO_BYTES = {};

  private final RocksRowStore store;
  private final RocksDB db;
  private final Snapshot snapshot;
  private final ReadOptions readOptions;
  private final boolean fillsCache;
  private boolean freed;

  /** Takes a snapshot. The caller must keep the database open during the call. */
  RocksView(RocksRowStore store, RocksDB db, boolean fillsCache) {
    this.store = store;
    this.db = db;
    this.snapshot = db.getSnapshot();
    this.fillsCache = fillsCache;
    this.readOptions = new ReadOptions().setSnapshot(snapshot).setFillCache(fillsCache);
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return store.whileOpen(open -> getUnlessFreed(key)).orElse(null);
  }

  @Override
  public List<Entry> scan(byte[] from, byte[] to, ScanOrder order, PageLimit limit) {
    return store.whileOpen(open -> scanUnlessFreed(from, to, order, limit, ANY_SIZE).entries());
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

  /** Scans with a bounded iterator, which never steps over keys outside the range. */
  private synchronized Prefetch scanUnlessFreed(
      byte[] from, byte[] to, ScanOrder order, PageLimit limit, int valueBytesMax)
      throws RocksDBException {
    requireUsable();
    try (Slice start = new Slice(from);
        Slice end = new Slice(to);
        ReadOptions range =
            new ReadOptions()
                .setSnapshot(snapshot)
                .setFillCache(fillsCache)
                .setIterateLowerBound(start)
                .setIterateUpperBound(end);
        RocksIterator rows = db.newIterator(range)) {
      if (order == ScanOrder.FORWARD) {
        rows.seekToFirst();
      } else {
        rows.seekToLast();
      }
      return page(rows, new KeyRange(from, to), order, limit, valueBytesMax);
    }
  }

  /**
   * Scans all ranges with one iterator, because creating an iterator costs more than reading a few
   * rows. The iterator is unbounded, so it gives up after many tombstones, which may be outside the
   * range. That range is then rescanned with a bounded iterator.
   */
  private synchronized List<Prefetch> scanEachUnlessFreed(
      List<KeyRange> ranges, ScanOrder order, PageLimit limit, int valueBytesMax)
      throws RocksDBException {
    requireUsable();
    if (ranges.size() == 1 && !isEmpty(ranges.get(0))) {
      KeyRange only = ranges.get(0);
      return List.of(scanUnlessFreed(only.from(), only.to(), order, limit, valueBytesMax));
    }
    List<Prefetch> pages = new ArrayList<>(ranges.size());
    try (ReadOptions options =
            new ReadOptions()
                .setSnapshot(snapshot)
                .setFillCache(fillsCache)
                .setMaxSkippableInternalKeys(DELETED_ROWS_MAX);
        RocksIterator rows = db.newIterator(options)) {
      for (KeyRange range : ranges) {
        Optional<Prefetch> page = pageWithin(range, rows, order, limit, valueBytesMax);
        pages.add(
            page.isPresent()
                ? page.get()
                : scanUnlessFreed(range.from(), range.to(), order, limit, valueBytesMax));
      }
    }
    return pages;
  }

  /** Returns the first page of a range, or empty if the iterator skipped too many tombstones. */
  private static Optional<Prefetch> pageWithin(
      KeyRange range, RocksIterator rows, ScanOrder order, PageLimit limit, int valueBytesMax)
      throws RocksDBException {
    if (isEmpty(range)) {
      return Optional.of(new Prefetch(List.of(), null));
    }
    if (order == ScanOrder.FORWARD) {
      rows.seek(range.from());
    } else {
      rows.seekForPrev(range.to());
      if (rows.isValid() && Arrays.equals(rows.key(), range.to())) {
        rows.prev();
      }
    }
    try {
      return Optional.of(page(rows, range, order, limit, valueBytesMax));
    } catch (RocksDBException e) {
      Status status = e.getStatus();
      if (status != null && status.getCode() == Status.Code.Incomplete) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private static boolean isEmpty(KeyRange range) {
    return Arrays.compareUnsigned(range.from(), range.to()) >= 0;
  }

  private void requireUsable() {
    if (freed) {
      throw new StoreClosedException("the view is closed");
    }
  }

  /** Reads one page of the range, starting at the iterator's current position. */
  private static Prefetch page(
      RocksIterator rows, KeyRange range, ScanOrder order, PageLimit limit, int valueBytesMax)
      throws RocksDBException {
    List<Entry> page = new ArrayList<>();
    long bytes = 0;
    while (rows.isValid()) {
      byte[] key = rows.key();
      if (!isWithin(range, key, order)) {
        return new Prefetch(page, null);
      }
      // RocksDB returns the full length of a value, however little of it fits in the buffer.
      if (valueBytesMax != ANY_SIZE && rows.value(NO_BYTES) > valueBytesMax) {
        return new Prefetch(page, key);
      }
      Entry entry = new Entry(key, rows.value());
      page.add(entry);
      bytes += entry.bytes();
      if (page.size() == limit.rows() || bytes >= limit.bytes()) {
        return new Prefetch(page, null);
      }
      if (order == ScanOrder.FORWARD) {
        rows.next();
      } else {
        rows.prev();
      }
    }
    // An unreadable block also invalidates the iterator, so check for an error.
    rows.status();
    return new Prefetch(page, null);
  }

  /** Returns true if the key has not passed the end of the range in the scan direction. */
  private static boolean isWithin(KeyRange range, byte[] key, ScanOrder order) {
    return order == ScanOrder.FORWARD
        ? Arrays.compareUnsigned(key, range.to()) < 0
        : Arrays.compareUnsigned(key, range.from()) >= 0;
  }
}
