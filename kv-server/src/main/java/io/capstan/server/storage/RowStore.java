package io.capstan.server.storage;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An ordered map from bytes to bytes; keys are ordered as unsigned bytes.
 *
 * <p>A batch becomes visible, and survives a crash, as a whole or not at all, and only with every
 * batch before it. What was not flushed may be lost in a crash; what is left is the state right
 * after some batch.
 *
 * <p>Every method throws {@link StoreException} when the disk fails, {@link StoreCorruptException}
 * when it holds something else than was written, {@link IllegalStateException} after {@link
 * #close}. Thread safety: safe for use by several threads.
 */
public interface RowStore extends AutoCloseable {
  /** Null: the key is absent. */
  byte @Nullable [] get(byte[] key);

  void write(Batch batch);

  /** The map as it is now, whatever is written later. The caller closes it. */
  View snapshot();

  /** As {@link #snapshot}, for reading much once: what it reads pushes nothing out of memory. */
  default View uncachedSnapshot() {
    return snapshot();
  }

  /** Makes everything written so far survive a crash. */
  void flush();

  /**
   * About how many bytes its entries take, or will, on the disk; {@link Long#MAX_VALUE}: unknown.
   */
  default long diskBytes() {
    return Long.MAX_VALUE;
  }

  /**
   * The same, with what has been overwritten and is still in its files: an upper bound for a copy
   * of it.
   */
  default long fileBytes() {
    return diskBytes();
  }

  /** About how many bytes the entries under some prefixes take on the disk; 0: not known. */
  default long diskBytes(List<RowKey> prefixes) {
    return 0;
  }

  /**
   * Lets go of the files and opens them again, after a write or a flush failed: a store may refuse
   * all that come after. Views end. When it fails, it may be called again.
   */
  default void reopen() {}

  /** What was wrong when a file failed its checksum; empty: none has. */
  default Optional<String> damage() {
    return Optional.empty();
  }

  /**
   * Replaces the files by a copy of all entries that can be read. Views end, and other calls fail
   * until {@link #reopen}, which must follow, also after a failure. Only for a store with files.
   *
   * @param beforeReplacing gets the finished copy; the store stays as it was if it throws
   */
  default void salvage(Consumer<RowStore> beforeReplacing) {
    throw new UnsupportedOperationException("a store without files");
  }

  /**
   * Puts other entries in the place of those under some prefixes, and makes that survive a crash. A
   * crash in the middle may leave any of both: do it again then. Views lose what is replaced. Only
   * for a store with files.
   *
   * @param directory of {@link StagedRows}, which stay there
   */
  default void replace(List<RowKey> prefixes, Path directory) {
    throw new UnsupportedOperationException("a store without files");
  }

  /**
   * Keeps the entries as they are now in files of their own, which {@link RocksRowStore#open} opens
   * as a store. Only for a store with files.
   *
   * @param directory does not exist, and is on the same disk as the store
   */
  default void checkpoint(Path directory) {
    throw new UnsupportedOperationException("a store without files");
  }

  /** Flushes and lets go of the files; views end too. A second call does nothing. */
  @Override
  void close();

  /** The map as it was at one moment. Thread safety: safe for use by several threads. */
  interface View extends AutoCloseable {
    /** Null: the key is absent. */
    byte @Nullable [] get(byte[] key);

    /**
     * The first entries of a range in this order; none when the range ends before it begins.
     *
     * @param from lowest key wanted
     * @param to lowest key above it that is not wanted
     * @param limit where to end early
     */
    List<Entry> scan(byte[] from, byte[] to, ScanOrder order, PageLimit limit);

    /** The same in key order. */
    default List<Entry> scan(byte[] from, byte[] to, PageLimit limit) {
      return scan(from, to, ScanOrder.FORWARD, limit);
    }

    /**
     * The first entries of each range in this order.
     *
     * @param limit where each page ends early
     */
    default List<List<Entry>> scanEach(List<KeyRange> ranges, ScanOrder order, PageLimit limit) {
      return ranges.stream().map(range -> scan(range.from(), range.to(), order, limit)).toList();
    }

    /**
     * All entries of a range in this order, of which one page at a time is in memory.
     *
     * @param from lowest key wanted
     * @param to lowest key above it that is not wanted
     */
    default Iterable<Entry> entries(byte[] from, byte[] to, ScanOrder order, PageLimit page) {
      return () -> new PagedEntries(this, new KeyRange(from, to), order, page);
    }

    /** The same in key order. */
    default Iterable<Entry> entries(byte[] from, byte[] to, PageLimit page) {
      return entries(from, to, ScanOrder.FORWARD, page);
    }

    /** All entries whose keys begin with the prefix, in key order. */
    default Iterable<Entry> entries(RowKey prefix, PageLimit page) {
      return entries(prefix.toBytes(), prefix.toBytesBehindPrefix(), page);
    }

    /** All entries of each range in this order, of which one page each is in memory. */
    default List<Iterator<Entry>> entriesOfEach(
        List<KeyRange> ranges, ScanOrder order, PageLimit page) {
      List<List<Entry>> first = scanEach(ranges, order, page);
      List<Iterator<Entry>> entries = new ArrayList<>(ranges.size());
      for (int i = 0; i < ranges.size(); i++) {
        entries.add(new PagedEntries(this, ranges.get(i), order, page, first.get(i)));
      }
      return entries;
    }

    /** A second call does nothing. */
    @Override
    void close();
  }

  /**
   * The keys from one to another.
   *
   * @param from lowest key of the range
   * @param to lowest key above it that is not in the range
   */
  @SuppressWarnings("ArrayRecordComponent") // carried, never compared
  record KeyRange(byte[] from, byte[] to) {}

  /** A key and what it maps to; whoever gets one owns the arrays. */
  @SuppressWarnings("ArrayRecordComponent") // carried, never compared
  record Entry(byte[] key, byte[] value) {
    long bytes() {
      return (long) key.length + value.length;
    }
  }

  /**
   * Where a page ends: before the row that would be one too many, and after the first one that
   * brings the keys and values to the given number of bytes, so that every page has a row.
   */
  record PageLimit(int rows, long bytes) {
    public PageLimit {
      if (rows < 1 || bytes < 1) {
        throw new IllegalArgumentException("a page of " + rows + " rows, " + bytes + " bytes");
      }
    }

    /** One row. */
    public static final PageLimit FIRST = new PageLimit(1, 1);
  }

  /** Changes that belong together, in order: of two on one key the later one holds. */
  final class Batch {
    private final List<Change> changes = new ArrayList<>();

    public Batch put(byte[] key, byte[] value) {
      changes.add(new Change.Put(key, value));
      return this;
    }

    public Batch delete(byte[] key) {
      changes.add(new Change.Delete(key));
      return this;
    }

    /** Removes the keys from {@code from}, included, to {@code to}, excluded. */
    public Batch deleteRange(byte[] from, byte[] to) {
      changes.add(new Change.DeleteRange(from, to));
      return this;
    }

    public List<Change> changes() {
      return Collections.unmodifiableList(changes);
    }
  }

  /** One change in a batch. */
  @SuppressWarnings("ArrayRecordComponent") // carried, never compared
  sealed interface Change {
    record Put(byte[] key, byte[] value) implements Change {}

    record Delete(byte[] key) implements Change {}

    record DeleteRange(byte[] from, byte[] to) implements Change {}
  }
}
