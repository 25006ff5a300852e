package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.StoreCorruptException;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.List;

/**
 * A paged reader for a store with corrupt files that skips unreadable key ranges. A range is
 * skipped in all files at once, so overwritten values never reappear. Not thread-safe.
 */
final class ReadableEntries {
  private static final PageLimit PAGE = new PageLimit(1024, 1 << 20);

  /**
   * The resolution of the search for the end of a corrupt range. Keys that share a prefix of this
   * length are skipped together.
   */
  private static final int PREFIX_BYTES = 32;

  private static final byte[] END = RocksRowStore.BEHIND_ALL_KEYS;
  private static final BigInteger LAST = number(END);

  private final RowStore.View view;
  private final byte[] to;
  private byte[] from;
  private PageLimit limit = PAGE;

  ReadableEntries(RowStore.View view, RowStore.KeyRange range) {
    this.from = range.from();
    this.to = range.to();
    this.view = view;
  }

  /** Returns the next page, or an empty list at the end. */
  List<Entry> next() {
    while (true) {
      try {
        List<Entry> page = scan(from, limit);
        if (!page.isEmpty()) {
          byte[] last = page.get(page.size() - 1).key();
          from = Arrays.copyOf(last, last.length + 1);
        }
        return page;
      } catch (StoreCorruptException corruption) {
        if (limit.equals(PAGE)) {
          limit = PageLimit.FIRST; // approach the corruption one entry at a time
        } else {
          BigInteger readable = firstReadableAfter(number(from));
          if (readable.equals(LAST)) {
            return List.of();
          }
          from = key(readable);
          limit = PAGE;
        }
      }
    }
  }

  /** Finds the next readable position by exponential search: a corrupt block's range is unknown. */
  private BigInteger firstReadableAfter(BigInteger corrupt) {
    BigInteger low = corrupt;
    BigInteger high = corrupt.add(BigInteger.ONE);
    while (!isReadable(high)) {
      low = high;
      high = high.add(high.subtract(corrupt)).min(LAST);
    }
    while (high.subtract(low).compareTo(BigInteger.ONE) > 0) {
      BigInteger middle = low.add(high).shiftRight(1);
      if (isReadable(middle)) {
        high = middle;
      } else {
        low = middle;
      }
    }
    return high;
  }

  private boolean isReadable(BigInteger position) {
    if (position.equals(LAST)) {
      return true;
    }
    try {
      var unused = scan(key(position), PageLimit.FIRST);
      return true;
    } catch (StoreCorruptException corruption) {
      return false;
    }
  }

  private List<Entry> scan(byte[] start, PageLimit page) {
    return Arrays.compareUnsigned(start, to) < 0 ? view.scan(start, to, page) : List.of();
  }

  private static BigInteger number(byte[] key) {
    return new BigInteger(1, Arrays.copyOf(key, PREFIX_BYTES));
  }

  /** Returns the lowest key that maps to the number. */
  private static byte[] key(BigInteger number) {
    byte[] padded = number.setBit(PREFIX_BYTES * Byte.SIZE).toByteArray();
    int end = padded.length;
    while (end > 1 && padded[end - 1] == 0) {
      end--;
    }
    return Arrays.copyOfRange(padded, 1, end);
  }
}
