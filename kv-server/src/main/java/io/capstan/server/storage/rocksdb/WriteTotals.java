package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.Churn;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore.Change;
import io.capstan.server.storage.RowStore.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * The entries and bytes that an open store has written to each <em>section</em>, which is one kind
 * of key in one keyspace. Thread-safe.
 *
 * <p>The totals show whether a keyspace has changed since it was measured. They also correct
 * RocksDB's size of a range in the memtables, which multiplies the range's entries by the mean size
 * of all entries, whatever their keyspace.
 */
final class WriteTotals {
  private static final int SECTION_BYTES = 1 + Integer.BYTES;
  private static final int SECTIONS_MAX = 20_000;
  private static final long MARK_EVERY_BYTES = 64 << 10;
  private static final int MARKS_MAX = 64;
  private static final AtomicLong ERAS = new AtomicLong();

  private final Map<Long, Section> sections = new ConcurrentHashMap<>();
  private volatile long era = ERAS.incrementAndGet();

  /** The totals of one batch. Not thread-safe. */
  static final class OfBatch {
    private final Map<Long, long[]> entriesAndBytes = new HashMap<>();
    private boolean deletesRowRange;

    void add(Change change) {
      if (change instanceof Change.Put put) {
        add(put.key(), put.value().length);
      } else if (change instanceof Change.Delete delete) {
        add(delete.key(), 0);
      } else if (change instanceof Change.DeleteRange range) {
        deletesRowRange |= !RowKey.Kind.ROW.sortsBefore(range.from());
      }
    }

    private void add(byte[] key, int valueBytes) {
      long[] sums = entriesAndBytes.computeIfAbsent(sectionOf(key), section -> new long[2]);
      sums[0]++;
      sums[1] += (long) key.length + valueBytes;
    }
  }

  /** The store's memtables, which hold its latest writes. */
  interface Memtables {
    /** Estimates the number of entries in a range. */
    long entries(KeyRange range);

    /** Returns the sequence number of the last write that has left the memtables. */
    long flushedSequence();
  }

  /** A section's total when the store had the given sequence number. */
  private record Total(long entries, long bytes, long sequence) {}

  /** A section's total, and some of its earlier totals, which are sparser the older they are. */
  private static final class Section {
    private final List<Total> marks = new ArrayList<>(List.of(new Total(0, 0, 0)));
    private long entries;
    private long bytes;

    synchronized void add(long moreEntries, long moreBytes, LongSupplier sequence) {
      entries += moreEntries;
      bytes += moreBytes;
      if (bytes - marks.get(marks.size() - 1).bytes() >= MARK_EVERY_BYTES) {
        marks.add(new Total(entries, bytes, sequence.getAsLong()));
      }
      if (marks.size() > MARKS_MAX) {
        for (int i = MARKS_MAX / 2; i > 0; i -= 2) {
          marks.remove(i);
        }
      }
    }

    synchronized Total total() {
      return new Total(entries, bytes, Long.MAX_VALUE);
    }

    synchronized boolean hasMarkAfter(long sequence) {
      return marks.get(marks.size() - 1).sequence() > Math.max(0, sequence);
    }

    /** Returns the bytes since a flush. Between two marks, it relies on the estimated entries. */
    synchronized double bytesSince(long sequence, long estimatedEntries) {
      Total after = total();
      int index = marks.size() - 1;
      while (index > 0 && marks.get(index).sequence() > sequence) {
        after = marks.get(index--);
      }
      Total before = marks.get(index);
      long between = Math.max(1, after.entries() - before.entries());
      long unflushed = Math.max(1, estimatedEntries - (entries - after.entries()));
      double share = Math.min(1, (double) unflushed / between);
      return bytes - after.bytes() + share * (after.bytes() - before.bytes());
    }
  }

  /** Adds a batch that has been written. */
  void add(OfBatch batch, LongSupplier sequence) {
    batch.entriesAndBytes.forEach((id, sums) ->
        sections.computeIfAbsent(id, absent -> new Section()).add(sums[0], sums[1], sequence));
    if (sections.size() > SECTIONS_MAX) { // Most belong to dropped keyspaces.
      sections.clear();
      beginEra();
    } else if (batch.deletesRowRange) {
      beginEra();
    }
  }

  /** Records a change that the totals do not describe. */
  void beginEra() {
    era = ERAS.incrementAndGet();
  }

  Churn churn(int keyspace) {
    long current = era;
    Section rows =
        sections.get(
            (long) RowKey.Kind.ROW.number() << Integer.SIZE | Integer.toUnsignedLong(keyspace));
    Total total = rows == null ? new Total(0, 0, 0) : rows.total();
    return new Churn(current, total.entries(), total.bytes());
  }

  /**
   * Estimates the size of a range in the memtables. Returns empty unless the range lies within one
   * section that has been written to.
   */
  OptionalLong memtableBytes(KeyRange range, Memtables memtables) {
    long id = sectionOf(range.from());
    Section section = sections.get(id);
    KeyRange whole = new KeyRange(startOf(id), startOf(id + 1));
    if (section == null || Arrays.compareUnsigned(range.to(), whole.to()) > 0) {
      return OptionalLong.empty();
    }
    long inRange = memtables.entries(range);
    // RocksDB samples the entries, and often counts none if there are few, however large they are.
    if (inRange == 0
        && coversSection(range, whole)
        && section.hasMarkAfter(memtables.flushedSequence())) {
      inRange = 1;
    }
    if (inRange == 0) {
      return OptionalLong.of(0);
    }
    long inSection = Math.max(inRange, memtables.entries(whole));
    double bytes = section.bytesSince(memtables.flushedSequence(), inSection);
    return OptionalLong.of(Math.round(bytes * inRange / inSection));
  }

  /** No key of a section sorts before the prefix of its shard 0. */
  private static boolean coversSection(KeyRange range, KeyRange whole) {
    return Arrays.equals(range.from(), Arrays.copyOf(whole.from(), range.from().length))
        && Arrays.equals(range.to(), whole.to());
  }

  private static long sectionOf(byte[] key) {
    long section = 0;
    for (int i = 0; i < SECTION_BYTES; i++) {
      section = section << Byte.SIZE | (i < key.length ? Byte.toUnsignedInt(key[i]) : 0);
    }
    return section;
  }

  private static byte[] startOf(long section) {
    byte[] key = new byte[SECTION_BYTES];
    for (int i = 0; i < SECTION_BYTES; i++) {
      key[i] = (byte) (section >> (Byte.SIZE * (SECTION_BYTES - 1 - i)));
    }
    return key;
  }
}
