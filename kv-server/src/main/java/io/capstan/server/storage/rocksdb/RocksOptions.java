package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreCorruptException;

/**
 * Memory limits and recovery options for a {@link RocksRowStore}.
 *
 * @param memtableBytes the size at which a memtable is flushed
 * @param memtables the number of memtables at which writes stall
 * @param shared provides the block cache and collects statistics
 * @param writeAheadLog if true, {@link RowStore#flush} syncs a write-ahead log, which is fast;
 *     otherwise it flushes the memtables. False if another log can replay the batches
 * @param salvage whether to open a store whose log has lost batches, instead of throwing {@link
 *     StoreCorruptException}
 * @param compactionBytes the approximate limit on the input of one compaction, and thus on the
 *     temporary disk space that it needs
 * @param compactions the maximum number of concurrent compactions. All stores of a process share
 *     their threads
 */
public record RocksOptions(
    long memtableBytes,
    int memtables,
    SharedRocks shared,
    boolean writeAheadLog,
    boolean salvage,
    long compactionBytes,
    int compactions) {
  /** RocksDB's default for {@code max_compaction_bytes}. */
  private static final long COMPACTION_BYTES_MAX = 1600L << 20;

  /** Options for STRONG shards, for which the Raft log serves as the write-ahead log. */
  public static final RocksOptions STRONG = new RocksOptions(64L << 20, 2, 128L << 20, false);

  /** Options for EVENTUAL keyspaces, which have no other log to replay. */
  public static final RocksOptions EVENTUAL = new RocksOptions(64L << 20, 2, 128L << 20, true);

  /** Options for scanning a checkpoint sequentially. */
  static final RocksOptions CHECKPOINT = new RocksOptions(8L << 20, 2, 16L << 20, false);

  private static final long MEMTABLE_BYTES_MIN = 64L << 10;

  public RocksOptions {
    if (memtableBytes < MEMTABLE_BYTES_MIN) {
      throw new IllegalArgumentException(
          "memtableBytes is " + memtableBytes + ", below " + MEMTABLE_BYTES_MIN);
    }
    if (memtables < 2) {
      throw new IllegalArgumentException(
          "memtables is " + memtables + ": below 2 every flush stops the writers");
    }
  }

  /** Creates options with a private block cache, one compaction at a time, and no salvage. */
  public RocksOptions(
      long memtableBytes, int memtables, long blockCacheBytes, boolean writeAheadLog) {
    this(
        memtableBytes,
        memtables,
        new SharedRocks(blockCacheBytes, false),
        writeAheadLog,
        false,
        COMPACTION_BYTES_MAX,
        1);
  }

  public long blockCacheBytes() {
    return shared.cacheBytes();
  }

  /**
   * Returns a copy whose compactions together need about the given temporary disk space at most.
   */
  public RocksOptions compactingWithin(long bytes) {
    long limit = Math.max(MEMTABLE_BYTES_MIN, Math.min(bytes / compactions, COMPACTION_BYTES_MAX));
    return new RocksOptions(
        memtableBytes, memtables, shared, writeAheadLog, salvage, limit, compactions);
  }

  public RocksOptions salvaging() {
    return new RocksOptions(
        memtableBytes, memtables, shared, writeAheadLog, true, compactionBytes, compactions);
  }

  /** Returns a copy with salvage disabled. */
  RocksOptions whole() {
    return new RocksOptions(
        memtableBytes, memtables, shared, writeAheadLog, false, compactionBytes, compactions);
  }
}
