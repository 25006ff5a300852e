package io.capstan.server.storage.rocksdb;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.HistogramType;
import org.rocksdb.LRUCache;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Statistics;
import org.rocksdb.TickerType;

/**
 * The block cache and the statistics that a node's stores share. The native objects exist only
 * while a store is open, so this class needs no closing. Thread-safe.
 */
public final class SharedRocks {
  private final long cacheBytes;
  private final boolean isCacheShared;
  private volatile LongConsumer syncListener = nanos -> {};

  // Guarded by this.
  private final List<Lease> leases = new ArrayList<>();
  private final Map<TickerType, Long> countsOfClosed = new EnumMap<>(TickerType.class);

  /**
   * The share of a cache for indexes and filters. This is RocksDB's native default; Java's is 0.
   */
  private static final double CACHE_SHARE_OF_INDEXES = 0.5;

  private static final List<TickerType> COUNTED =
      List.of(
          TickerType.STALL_MICROS,
          TickerType.BLOCK_CACHE_HIT,
          TickerType.BLOCK_CACHE_MISS,
          TickerType.COMPACT_WRITE_BYTES);

  /** If {@code isCacheShared} is false, each store gets its own cache of the given size. */
  public SharedRocks(long cacheBytes, boolean isCacheShared) {
    if (cacheBytes < 0) {
      throw new IllegalArgumentException("blockCacheBytes is " + cacheBytes + ", below 0");
    }
    this.cacheBytes = cacheBytes;
    this.isCacheShared = isCacheShared;
  }

  /** One database's use of the native objects. */
  final class Lease implements AutoCloseable {
    final LRUCache cache;
    // Histograms are disabled, because they read the clock twice per operation.
    final Statistics statistics = new Statistics(EnumSet.allOf(HistogramType.class));
    private @Nullable RocksDB db;

    private Lease(LRUCache cache) {
      this.cache = cache;
    }

    /** Sets the database that the gauges read. It must be unset before the database is closed. */
    void observe(@Nullable RocksDB open) {
      synchronized (SharedRocks.this) {
        db = open;
      }
    }

    void synced(long nanos) {
      syncListener.accept(nanos);
    }

    private long property(String name) {
      try {
        return db == null ? 0 : Long.parseLong(db.getProperty("rocksdb." + name));
      } catch (RocksDBException e) {
        throw new IllegalStateException("RocksDB has no property " + name, e);
      }
    }

    @Override
    public void close() {
      release(this);
    }
  }

  synchronized Lease lease() {
    Lease lease =
        new Lease(
            isCacheShared && !leases.isEmpty()
                ? leases.get(0).cache
                : new LRUCache(cacheBytes, -1, false, CACHE_SHARE_OF_INDEXES));
    leases.add(lease);
    return lease;
  }

  private synchronized void release(Lease lease) {
    if (leases.remove(lease)) {
      COUNTED.forEach(
          type -> countsOfClosed.merge(type, lease.statistics.getTickerCount(type), Long::sum));
      lease.statistics.close();
      if (!isCacheShared || leases.isEmpty()) {
        lease.cache.close();
      }
    }
  }

  long cacheBytes() {
    return cacheBytes;
  }

  /** Sets the listener for the nanoseconds that each sync of a write-ahead log takes. */
  public void onSync(LongConsumer listener) {
    syncListener = listener;
  }

  /** Returns the time for which writes have waited for flushes and compactions. */
  public long stallNanos() {
    return TimeUnit.MICROSECONDS.toNanos(count(TickerType.STALL_MICROS));
  }

  /** Returns true while a store delays or stops its writes. */
  public boolean isStalled() {
    return sum("is-write-stopped") + sum("actual-delayed-write-rate") > 0;
  }

  /** Returns the highest number of level-0 files in a store. */
  public synchronized long levelZeroFiles() {
    return leases.stream()
        .mapToLong(lease -> lease.property("num-files-at-level0"))
        .max()
        .orElse(0);
  }

  public long compactionDebtBytes() {
    return sum("estimate-pending-compaction-bytes");
  }

  public long compactedBytes() {
    return count(TickerType.COMPACT_WRITE_BYTES);
  }

  public long cacheLookups() {
    return count(TickerType.BLOCK_CACHE_HIT) + cacheMisses();
  }

  public long cacheMisses() {
    return count(TickerType.BLOCK_CACHE_MISS);
  }

  /** Returns the memory of the block caches and the memtables, including pinned ones. */
  public synchronized long memoryBytes() {
    return sum("size-all-mem-tables")
        + leases.stream().map(lease -> lease.cache).distinct().mapToLong(LRUCache::getUsage).sum();
  }

  private synchronized long count(TickerType type) {
    return countsOfClosed.getOrDefault(type, 0L)
        + leases.stream().mapToLong(lease -> lease.statistics.getTickerCount(type)).sum();
  }

  private synchronized long sum(String property) {
    return leases.stream().mapToLong(lease -> lease.property(property)).sum();
  }
}
