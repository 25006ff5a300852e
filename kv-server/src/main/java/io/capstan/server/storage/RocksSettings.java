package io.capstan.server.storage;

import java.util.Properties;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.IndexType;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.WALRecoveryMode;

/** RocksDB's native options, and what they refer to, which must live as long as the database. */
final class RocksSettings implements AutoCloseable {
  private static final double BLOOM_BITS_PER_KEY = 10;
  private static final double MEMTABLE_SHARE_OF_FILTER = 0.01;
  // RocksDB's own log of what it does, in the database's directory.
  private static final long LOG_FILE_BYTES_MAX = 4 << 20;
  private static final long LOG_FILES_MAX = 4;
  // Of the cache, for indexes and filters; RocksDB's own default, which its Java side sets to 0.
  private static final double CACHE_SHARE_OF_INDEXES = 0.5;

  private final Cache blockCache;
  private final BloomFilter bloomFilter = new BloomFilter(BLOOM_BITS_PER_KEY);
  private final Options options;

  RocksSettings(RocksOptions wanted, boolean mergesFiles) {
    blockCache = new LRUCache(wanted.blockCacheBytes(), -1, false, CACHE_SHARE_OF_INDEXES);
    options =
        optionsFor(wanted)
            .setCreateIfMissing(true)
            // A file that cannot be read, or written, is an error and not a row less.
            .setParanoidChecks(true)
            .setWriteBufferSize(wanted.memtableBytes())
            .setMaxWriteBufferNumber(wanted.memtables())
            // Spares most reads the search of memtables that do not have their key.
            .setMemtablePrefixBloomSizeRatio(MEMTABLE_SHARE_OF_FILTER)
            .setMemtableWholeKeyFiltering(true)
            // Switched off, RocksDB does not hold up writers for the number of files either.
            .setDisableAutoCompactions(!mergesFiles)
            .setMaxLogFileSize(LOG_FILE_BYTES_MAX)
            .setKeepLogFileNum(LOG_FILES_MAX)
            .setCompressionType(CompressionType.LZ4_COMPRESSION)
            .setTableFormatConfig(tables());
  }

  /**
   * Indexes and filters are in parts, which are read into the cache as they are needed. As RocksDB
   * has it by default they are whole, beside the cache, and grow with the rows.
   */
  private BlockBasedTableConfig tables() {
    return new BlockBasedTableConfig()
        .setBlockCache(blockCache)
        .setFilterPolicy(bloomFilter)
        .setIndexType(IndexType.kTwoLevelIndexSearch)
        .setPartitionFilters(true)
        .setCacheIndexAndFilterBlocks(true)
        .setCacheIndexAndFilterBlocksWithHighPriority(true)
        .setPinTopLevelIndexAndFilter(true)
        .setPinL0FilterAndIndexBlocksInCache(true);
  }

  /**
   * With a log, RocksDB also notes how long each closed log file was when it was synced: one that
   * is gone or shorter keeps the store from opening. The Java side has no setter for that.
   */
  private static Options optionsFor(RocksOptions wanted) {
    if (!wanted.writeAheadLog()) {
      return new Options();
    }
    Properties tracked = new Properties();
    tracked.setProperty("track_and_verify_wals_in_manifest", Boolean.toString(!wanted.salvage()));
    try (DBOptions database = DBOptions.getDBOptionsFromProps(tracked);
        ColumnFamilyOptions rows = new ColumnFamilyOptions()) {
      return new Options(database, rows);
    }
  }

  /** For the next opening. */
  Options options(WALRecoveryMode mode) {
    return options.setWalRecoveryMode(mode);
  }

  @Override
  public void close() {
    options.close();
    bloomFilter.close();
    blockCache.close();
  }
}
