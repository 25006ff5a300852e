package io.capstan.server.storage;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An ordered map from byte keys to byte values. Keys are compared as unsigned bytes.
 *
 * <p>Batches are atomic and ordered, both for visibility and for durability. A crash may lose
 * unflushed batches, but always leaves the store at a batch boundary, apart from {@link
 * #putDurably}.
 *
 * <p>Every method throws {@link StoreException} on a disk failure, {@link StoreCorruptException} on
 * corruption, and {@link IllegalStateException} after {@link #close}. Thread-safe.
 */
public interface RowStore extends AutoCloseable {
  /** The result of {@link #getCached} for a key that must be read with {@link #get}. */
  byte[] UNCACHED = {};

  /** Returns true for {@link #UNCACHED}, which differs from an empty value only by identity. */
  @SuppressWarnings("ReferenceEquality")
  static boolean isUncached(byte @Nullable [] value) {
    return value == UNCACHED;
  }

  /** Returns the key's value, or null if the key is absent. */
  byte @Nullable [] get(byte[] key);

  /** Returns the same as {@link #get}, or else {@link #UNCACHED}. Never waits for a disk. */
  default byte @Nullable [] getCached(byte[] key) {
    return UNCACHED;
  }

  /**
   * Returns the key's value as of the last memtable flush, or null if that is absent or unknown.
   * The batch that wrote the value and all earlier ones are durable.
   */
  default byte @Nullable [] getFlushed(byte[] key) {
    return null;
  }

  void write(Batch batch);

  /**
   * Writes one entry and makes it durable. Earlier batches need not become durable, so the entry
   * must not depend on them.
   */
  default void putDurably(byte[] key, byte[] value) {
    write(new Batch().put(key, value));
    flush();
  }

  /** Returns a point-in-time view, which the caller must close. */
  View snapshot();

  /** Returns a {@link #snapshot} for bulk reads, which does not populate the cache. */
  default View uncachedSnapshot() {
    return snapshot();
  }

  /** Makes all writes so far durable. */
  void flush();

  /**
   * Starts a {@link #flush}, which covers the writes that preceded this call. Real stores block
   * until it ends; a simulated store, which has no thread to block, completes the stage later.
   */
  default CompletionStage<Void> beginFlush() {
    flush();
    return CompletableFuture.completedFuture(null);
  }

  /**
   * Returns the approximate on-disk size of the entries, including unflushed ones, or {@link
   * Long#MAX_VALUE} if unknown.
   */
  default long diskBytes() {
    return Long.MAX_VALUE;
  }

  /**
   * Returns the approximate size including overwritten data that is not yet compacted. This is an
   * upper bound on the size of a copy.
   */
  default long fileBytes() {
    return diskBytes();
  }

  /** Returns the approximate on-disk size of the entries under the prefixes, or 0 if unknown. */
  default long diskBytes(List<RowKey> prefixes) {
    return 0;
  }

  default DiskSpace space() {
    return DiskSpace.NONE;
  }

  /**
   * Closes and reopens the store's files, which invalidates all views. Needed after a failed write
   * or flush, because a store may reject all later writes. May be retried if it fails.
   */
  default void reopen() {}

  /** Returns a description of the checksum failure, or empty if none was detected. */
  default Optional<String> damage() {
    return Optional.empty();
  }

  /** Returns the extent of the {@link #damage}, for which it reads the corrupt files. */
  default Damage assessDamage() {
    return Damage.anywhere(this);
  }

  /** Starts collecting entries for ingestion. The caller must close the result. */
  default Staging stage() {
    return Staging.inBatch(this);
  }

  /**
   * Replaces the store with a copy that lacks the keys of corrupt blocks. Invalidates all views.
   * Other calls fail until {@link #reopen}, which must follow even if this method fails. Supported
   * only by file-backed stores.
   *
   * @param beforeReplacing receives the finished copy, and the ranges in which it may lack entries;
   *     if it throws, the store is left unchanged
   */
  default void salvage(BiConsumer<RowStore, List<KeyRange>> beforeReplacing) {
    throw new UnsupportedOperationException("a store without files");
  }

  /**
   * Durably replaces the entries under the given prefixes with staged entries. A crash may leave a
   * mix of old and new entries, in which case the call must be repeated. Open views lose the
   * replaced entries. Supported only by file-backed stores.
   *
   * @param directory the directory of the {@code StagedRows}, which are left in place
   */
  default void replace(List<RowKey> prefixes, Path directory) {
    throw new UnsupportedOperationException("a store without files");
  }

  /**
   * Creates a point-in-time checkpoint that {@code RocksRowStore} can open as a store. Supported
   * only by file-backed stores.
   *
   * @param directory the target, which must not exist and must be on the same disk as the store
   */
  default void checkpoint(Path directory) {
    throw new UnsupportedOperationException("a store without files");
  }

  /** Flushes and closes the store and all of its views. Idempotent. */
  @Override
  void close();

  /** A point-in-time view of the store. Thread-safe. */
  interface View extends AutoCloseable {
    /** Returns the key's value, or null if the key is absent. */
    byte @Nullable [] get(byte[] key);

    /** Returns the first page of the range [from, to). An inverted range is empty. */
    List<Entry> scan(byte[] from, byte[] to, ScanOrder order, PageLimit limit);

    /** Returns the first page of a range in ascending key order. */
    default List<Entry> scan(byte[] from, byte[] to, PageLimit limit) {
      return scan(from, to, ScanOrder.FORWARD, limit);
    }

    /**
     * Returns the first page of each range. The limit applies to each page. A value longer than
     * {@code valueBytesMax} is not loaded, and ends its page.
     */
    default List<Prefetch> scanEach(
        List<KeyRange> ranges, ScanOrder order, PageLimit limit, int valueBytesMax) {
      return ranges.stream()
          .map(range -> Prefetch.of(scan(range.from(), range.to(), order, limit), valueBytesMax))
          .toList();
    }

    /** Returns all entries of the range [from, to), loading one page at a time. */
    default Iterable<Entry> entries(byte[] from, byte[] to, ScanOrder order, PageLimit page) {
      return () -> new PagedEntries(this, new KeyRange(from, to), order, page);
    }

    /** Returns all entries of a range in ascending key order, loading one page at a time. */
    default Iterable<Entry> entries(byte[] from, byte[] to, PageLimit page) {
      return entries(from, to, ScanOrder.FORWARD, page);
    }

    /** Returns all entries with the given key prefix, in ascending key order. */
    default Iterable<Entry> entries(RowKey prefix, PageLimit page) {
      return entries(prefix.toBytes(), prefix.toPrefixEndBytes(), page);
    }

    /** Releases the view. Idempotent. */
    @Override
    void close();
  }

  /** The half-open range of keys [from, to). */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record KeyRange(byte[] from, byte[] to) {
    /** The range of all keys, which start with a small kind byte. */
    public static final KeyRange ALL = new KeyRange(new byte[0], new byte[] {(byte) 0xFF});

    public static KeyRange of(RowKey prefix) {
      return new KeyRange(prefix.toBytes(), prefix.toPrefixEndBytes());
    }

    public static KeyRange of(RowKey.Kind kind) {
      return new KeyRange(new byte[] {kind.number()}, new byte[] {(byte) (kind.number() + 1)});
    }

    public boolean overlapsAny(List<KeyRange> others) {
      return others.stream()
          .anyMatch(other ->
              Arrays.compareUnsigned(from, other.to) < 0
                  && Arrays.compareUnsigned(other.from, to) < 0);
    }
  }

  /**
   * A page of entries that stops at the first large value.
   *
   * @param unloaded the key of that value, which follows the entries, or null if there is none
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Prefetch(List<Entry> entries, byte @Nullable [] unloaded) {
    static Prefetch of(List<Entry> page, int valueBytesMax) {
      List<Entry> small =
          page.stream().takeWhile(entry -> entry.value().length <= valueBytesMax).toList();
      return new Prefetch(small, small.size() < page.size() ? page.get(small.size()).key() : null);
    }
  }

  /** A key and its value. The recipient owns both arrays. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Entry(byte[] key, byte[] value) {
    public long bytes() {
      return (long) key.length + value.length;
    }
  }

  /**
   * The size limit of a page. A page ends after {@code rows} rows, or after the row with which its
   * keys and values reach {@code bytes}, so even an oversized row fits.
   */
  record PageLimit(int rows, long bytes) {
    public PageLimit {
      if (rows < 1 || bytes < 1) {
        throw new IllegalArgumentException("a page of " + rows + " rows, " + bytes + " bytes");
      }
    }

    public static final PageLimit FIRST = new PageLimit(1, 1);

    /** Returns true if the page is full, so that its range may have more entries. */
    public boolean isReachedBy(List<Entry> page) {
      return page.size() >= rows || page.stream().mapToLong(Entry::bytes).sum() >= bytes;
    }
  }

  /** The number of bytes by which a put shrinks the stored value of a key. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Shrinkage(byte[] key, long bytes) {}

  /** An ordered list of changes that is applied atomically. The last change to a key wins. */
  final class Batch {
    private final List<Change> changes = new ArrayList<>();
    private final List<Shrinkage> shrinkage = new ArrayList<>();
    private final List<Consumer<Consumer<Change>>> generators = new ArrayList<>();

    public Batch put(byte[] key, byte[] value) {
      changes.add(new Change.Put(key, value));
      return this;
    }

    public Batch delete(byte[] key) {
      changes.add(new Change.Delete(key));
      return this;
    }

    /** Deletes a key whose value's size is known, which saves the store a lookup. */
    public Batch delete(byte[] key, int valueBytes) {
      changes.add(new Change.Delete(key, valueBytes));
      return this;
    }

    /** Deletes the keys from {@code from} (inclusive) to {@code to} (exclusive). */
    public Batch deleteRange(byte[] from, byte[] to) {
      changes.add(new Change.DeleteRange(from, to));
      return this;
    }

    /**
     * Declares by how much a put in this batch shrinks a stored value, so that the space is
     * reclaimed. Zero and negative amounts are ignored. The store measures deletes itself.
     */
    public Batch shrinks(byte[] key, long bytes) {
      if (bytes > 0) {
        shrinkage.add(new Shrinkage(key, bytes));
      }
      return this;
    }

    public List<Shrinkage> shrinkage() {
      return shrinkage;
    }

    /**
     * Adds changes that are too many to hold on the heap. They follow all other changes. The
     * generator may read from a snapshot, and must yield the same changes each time it runs.
     */
    public Batch generate(Consumer<Consumer<Change>> generator) {
      generators.add(generator);
      return this;
    }

    /** Returns true if {@link #delete} was called. */
    public boolean hasDeletes() {
      return changes.stream().anyMatch(Change.Delete.class::isInstance);
    }

    public boolean hasGenerators() {
      return !generators.isEmpty();
    }

    /** Passes all changes to the action, without collecting generated ones. */
    public void forEach(Consumer<Change> action) {
      changes.forEach(action);
      generators.forEach(generator -> generator.accept(action));
    }

    /** Returns all changes. It runs the generators, which may fail once the batch is written. */
    public List<Change> changes() {
      if (generators.isEmpty()) {
        return Collections.unmodifiableList(changes);
      }
      List<Change> all = new ArrayList<>();
      forEach(all::add);
      return Collections.unmodifiableList(all);
    }
  }

  @SuppressWarnings("ArrayRecordComponent") // never compared
  sealed interface Change {
    record Put(byte[] key, byte[] value) implements Change {}

    /** A deletion. {@code valueBytes} is the size of the deleted value, or negative if unknown. */
    record Delete(byte[] key, int valueBytes) implements Change {
      public Delete(byte[] key) {
        this(key, -1);
      }
    }

    record DeleteRange(byte[] from, byte[] to) implements Change {}
  }
}
