package io.capstan.server.storage.rocksdb;

import java.time.Duration;
import java.util.Properties;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.IndexType;
import org.rocksdb.Options;
import org.rocksdb.SstPartitionerFixedPrefixFactory;
import org.rocksdb.WALRecoveryMode;

/** RocksDB's native options and the objects they reference, which must outlive the database. */
final class RocksSettings implements AutoCloseable {
  private static final double BLOOM_BITS_PER_KEY = 10;
  private static final double MEMTABLE_SHARE_OF_FILTER = 0.01;
  // Limits for RocksDB's info log in the database directory.
  private static final long LOG_FILE_BYTES_MAX = 4 << 20;
  private static final long LOG_FILES_MAX = 4;
  // Writes files back gradually, so that their final sync does not delay the syncs of the logs.
  private static final long BYTES_PER_SYNC = 1 << 20;
  // RocksDB's default.
  private static final long FILE_BYTES_MAX = 64 << 20;
  private static final int FILES_PER_COMPACTION_MIN = 8;

  /**
   * When a snapshot closes, RocksDB rewrites each bottommost file of this age that still has
   * sequence numbers, even without garbage, and the next backup copies it again. {@link RocksSpace}
   * reclaims the deleted rows that snapshots have kept.
   */
  private static final Duration REWRITE_DELAY = Duration.ofDays(30);

  private final SharedRocks.Lease shared;
  private final BloomFilter bloomFilter = new BloomFilter(BLOOM_BITS_PER_KEY);
  private final Options options;

  RocksSettings(RocksOptions config, boolean autoCompaction) {
    shared = config.shared().lease();
    LevelSizes levels = LevelSizes.largest(config);
    options =
        optionsFor(config)
            .setCreateIfMissing(true)
            // Report file read and write errors instead of silently losing rows.
            .setParanoidChecks(true)
            .setWriteBufferSize(config.memtableBytes())
            .setMaxWriteBufferNumber(config.memtables())
            // Lets most reads skip memtables that do not contain their key.
            .setMemtablePrefixBloomSizeRatio(MEMTABLE_SHARE_OF_FILTER)
            .setMemtableWholeKeyFiltering(true)
            // Disabling compaction also disables write stalls based on file counts.
            .setDisableAutoCompactions(!autoCompaction)
            // RocksDB gives a quarter of the jobs, and at least one, to flushes.
            .setMaxBackgroundJobs(config.compactions() + Math.max(1, config.compactions() / 3))
            .setMaxSubcompactions(Math.max(1, config.compactions() / 2))
            .setBytesPerSync(BYTES_PER_SYNC)
            // The advice turns off the kernel's readahead, which the scan of a checkpoint needs.
            .setAdviseRandomOnOpen(!config.equals(RocksOptions.CHECKPOINT))
            .setStatistics(shared.statistics)
            // On a small disk, files and levels shrink so that a compaction fits in the reserve.
            .setMaxCompactionBytes(config.compactionBytes())
            .setLevel0FileNumCompactionTrigger(levels.levelZeroFiles())
            .setMaxBytesForLevelBase(levels.baseBytes())
            .setTargetFileSizeBase(
                Math.min(FILE_BYTES_MAX, config.compactionBytes() / FILES_PER_COMPACTION_MIN))
            // Otherwise even an almost empty write-ahead log occupies the size of a memtable.
            .setAllowFAllocate(false)
            .setMaxLogFileSize(LOG_FILE_BYTES_MAX)
            .setKeepLogFileNum(LOG_FILES_MAX)
            .setCompressionType(CompressionType.LZ4_COMPRESSION)
            .setTableFormatConfig(tables());
    if (config.writeAheadLog()) {
      separateKinds();
    }
  }

  /** Ends files between kinds of keys, so that ingested slices find a gap in the last level. */
  private void separateKinds() {
    try (var byKind = new SstPartitionerFixedPrefixFactory(1)) {
      options.setSstPartitionerFactory(byKind); // copies a shared pointer
    }
  }

  SharedRocks.Lease shared() {
    return shared;
  }

  /**
   * Returns a table format with partitioned indexes and filters, loaded into the block cache on
   * demand. By default RocksDB holds them whole, outside the cache, where they grow with the data.
   */
  private BlockBasedTableConfig tables() {
    return new BlockBasedTableConfig()
        .setBlockCache(shared.cache)
        .setFilterPolicy(bloomFilter)
        .setIndexType(IndexType.kTwoLevelIndexSearch)
        .setPartitionFilters(true)
        .setCacheIndexAndFilterBlocks(true)
        .setCacheIndexAndFilterBlocksWithHighPriority(true)
        .setPinTopLevelIndexAndFilter(true)
        .setPinL0FilterAndIndexBlocksInCache(true);
  }

  /**
   * Returns the base options. With a write-ahead log, RocksDB tracks the synced length of each
   * closed log file, so a missing or truncated one prevents opening. The Java binding has no setter
   * for these options.
   */
  private static Options optionsFor(RocksOptions config) {
    Properties tracked = new Properties();
    tracked.setProperty(
        "track_and_verify_wals_in_manifest",
        Boolean.toString(config.writeAheadLog() && !config.salvage()));
    Properties delayed = new Properties();
    delayed.setProperty(
        "bottommost_file_compaction_delay", Long.toString(REWRITE_DELAY.toSeconds()));
    try (DBOptions database = DBOptions.getDBOptionsFromProps(tracked);
        ColumnFamilyOptions rows = ColumnFamilyOptions.getColumnFamilyOptionsFromProps(delayed)) {
      return new Options(database, rows);
    }
  }

  Options options() {
    return options;
  }

  /** Returns the options, with the recovery mode set for the next open. */
  Options options(WALRecoveryMode mode) {
    return options.setWalRecoveryMode(mode);
  }

  @Override
  public void close() {
    options.close();
    bloomFilter.close();
    shared.close();
  }
}
