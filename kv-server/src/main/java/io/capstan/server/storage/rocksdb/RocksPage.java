package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.RowStore.Prefetch;
import io.capstan.server.storage.ScanOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Status;

/** A page of a range that is being read, possibly with several iterators. Not thread-safe. */
final class RocksPage {
  static final int ANY_SIZE = Integer.MAX_VALUE;

  private static final byte[] NO_BYTES = {};

  private final KeyRange range;
  private final ScanOrder order;
  private final PageLimit limit;
  private final int valueBytesMax;
  private final List<Entry> entries = new ArrayList<>();
  private long bytes;
  private byte @Nullable [] unloaded;

  RocksPage(KeyRange range, ScanOrder order, PageLimit limit, int valueBytesMax) {
    this.range = range;
    this.order = order;
    this.limit = limit;
    this.valueBytesMax = valueBytesMax;
  }

  ScanOrder order() {
    return order;
  }

  Prefetch result() {
    return new Prefetch(entries, unloaded);
  }

  /** Returns the part of the range that follows the entries so far. */
  KeyRange rest() {
    if (entries.isEmpty()) {
      return range;
    }
    byte[] last = entries.get(entries.size() - 1).key();
    return order == ScanOrder.FORWARD
        ? new KeyRange(RowKey.successor(last), range.to())
        : new KeyRange(range.from(), last);
  }

  /**
   * Adds entries from the iterator's position until the page or the range ends. Returns false if
   * the iterator gave up before that, because it skipped too many tombstones.
   */
  boolean fill(RocksIterator rows) throws RocksDBException {
    while (rows.isValid()) {
      if (!add(rows)) {
        return true;
      }
      if (order == ScanOrder.FORWARD) {
        rows.next();
      } else {
        rows.prev();
      }
    }
    return hasEnded(rows);
  }

  /** Adds the iterator's current entry if it belongs here. Returns false if the page has ended. */
  boolean add(RocksIterator rows) {
    byte[] key = rows.key();
    if (!isWithin(key)) {
      return false;
    }
    // RocksDB returns the full length of a value, however little of it fits in the buffer.
    if (valueBytesMax != ANY_SIZE && rows.value(NO_BYTES) > valueBytesMax) {
      unloaded = key;
      return false;
    }
    Entry entry = new Entry(key, rows.value());
    entries.add(entry);
    bytes += entry.bytes();
    return entries.size() < limit.rows() && bytes < limit.bytes();
  }

  /** Throws if an unreadable block has invalidated the iterator. */
  private static boolean hasEnded(RocksIterator rows) throws RocksDBException {
    try {
      rows.status();
      return true;
    } catch (RocksDBException e) {
      Status status = e.getStatus();
      if (status != null && status.getCode() == Status.Code.Incomplete) {
        return false;
      }
      throw e;
    }
  }

  /** Returns true if the key has not passed the end of the range in the scan direction. */
  private boolean isWithin(byte[] key) {
    return order == ScanOrder.FORWARD
        ? Arrays.compareUnsigned(key, range.to()) < 0
        : Arrays.compareUnsigned(key, range.from()) >= 0;
  }
}
