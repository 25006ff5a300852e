package io.capstan.server.storage.rocksdb;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.server.storage.PackedEntries;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.StoreException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/** A {@link RowStore#checkpoint} that is open for bulk reads. Thread-safe. */
public final class RocksCheckpoint implements AutoCloseable {
  /** Just under 1 MiB, so that a chunk and its array header fit in one region of the G1 heap. */
  public static final int CHUNK_BYTES = 1000 << 10;

  /** Saves most system calls. More would be wasted in each level at the end of a chunk. */
  private static final long READAHEAD_BYTES = 64 << 10;

  /**
   * Consecutive entries.
   *
   * @param entries in the format of {@link PackedEntries}
   * @param next the key of the following entry, or empty if there is none
   */
  public record Page(ByteString entries, ByteString next) {}

  private final RocksRowStore store;

  /** Opens a checkpoint, or throws {@link StoreException}. */
  public RocksCheckpoint(Path directory) {
    if (!Files.exists(directory.resolve("CURRENT"))) { // RocksDB would create an empty store.
      throw new StoreException("The checkpoint " + directory + " is incomplete", null);
    }
    this.store = RocksRowStore.openCheckpoint(directory);
  }

  /** Returns a view, which is closed with the checkpoint at the latest. */
  public RowStore.View view() {
    return store.uncachedSnapshot();
  }

  /** Unlinks files that overlap none of the sorted ranges, so that the store can free them. */
  public void retain(List<KeyRange> ranges) {
    List<byte[]> gaps = new ArrayList<>();
    gaps.add(new byte[1]);
    for (KeyRange range : ranges) {
      gaps.add(range.from());
      gaps.add(range.to());
    }
    gaps.add(RocksRowStore.BEHIND_ALL_KEYS);
    store.runWhileOpen(open -> open.deleteFiles(gaps));
  }

  /** Returns the estimated size of a range on disk. */
  public long bytes(KeyRange range) {
    return store.whileOpen(open -> open.approximateBytes(range.from(), range.to()));
  }

  /** Returns the first key of each file. */
  public List<byte[]> fileBoundaries() {
    return store.whileOpen(open ->
        open.db().getLiveFilesMetaData().stream().map(LiveFileMetaData::smallestKey).toList());
  }

  /**
   * Returns the first entries of the sorted ranges: up to {@link #CHUNK_BYTES}, or one larger
   * entry.
   */
  public Page read(List<KeyRange> ranges) {
    return store.whileOpen(open -> {
      Packer packer = new Packer();
      for (KeyRange range : ranges) {
        ByteString next = read(open.db(), range, packer);
        if (!next.isEmpty()) {
          return new Page(packer.packed(), next);
        }
      }
      return new Page(packer.packed(), ByteString.EMPTY);
    });
  }

  private static ByteString read(RocksDB db, KeyRange range, Packer packer)
      throws RocksDBException {
    try (Slice end = new Slice(range.to());
        ReadOptions options =
            new ReadOptions()
                .setFillCache(false)
                .setReadaheadSize(READAHEAD_BYTES)
                .setIterateUpperBound(end);
        RocksIterator rows = db.newIterator(options)) {
      for (rows.seek(range.from()); rows.isValid(); rows.next()) {
        if (!packer.add(rows)) {
          return ByteString.copyFrom(rows.key());
        }
      }
      rows.status(); // An unreadable block also invalidates the iterator.
      return ByteString.EMPTY;
    }
  }

  @Override
  public void close() {
    store.close();
  }

  /** A buffer into which RocksDB copies entries directly. */
  private static final class Packer {
    private byte[] bytes = {};
    private ByteBuffer headers = ByteBuffer.wrap(bytes);
    private int used;

    /** Adds the iterator's entry. Returns false if it does not fit; the first one always does. */
    boolean add(RocksIterator rows) {
      // RocksDB copies as much as fits, and returns the full length.
      int keyAt = Math.min(used + PackedEntries.HEADER_BYTES, bytes.length);
      int keyBytes = rows.key(bytes, keyAt, bytes.length - keyAt);
      int valueAt = Math.min(keyAt + keyBytes, bytes.length);
      int valueBytes = rows.value(bytes, valueAt, bytes.length - valueAt);
      int size = PackedEntries.HEADER_BYTES + keyBytes + valueBytes;
      if (size <= bytes.length - used) {
        headers.putInt(used, keyBytes).putInt(used + Integer.BYTES, valueBytes);
        used += size;
        return true;
      }
      if (used > 0) {
        return false;
      }
      bytes = new byte[Math.max(size, CHUNK_BYTES)];
      headers = ByteBuffer.wrap(bytes);
      return add(rows);
    }

    ByteString packed() {
      return UnsafeByteOperations.unsafeWrap(bytes, 0, used);
    }
  }
}
