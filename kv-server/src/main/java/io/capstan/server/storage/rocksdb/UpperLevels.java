package io.capstan.server.storage.rocksdb;

import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Statistics;
import org.rocksdb.TickerType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current {@link LevelSizes} of an open database. A quiet database gets the smallest, because
 * its compactions cost little. Thread-safe.
 */
final class UpperLevels {
  private static final Logger LOG = LoggerFactory.getLogger(UpperLevels.class);

  /** Five minutes of checks. Shrinking causes a compaction, which a short pause does not repay. */
  static final int QUIET_CHECKS = 20;

  /** A database is busy if it writes a memtable's size divided by this between two checks. */
  private static final int BUSY_MEMTABLE_DIVISOR = 4;

  private final RocksDB db;
  private final Statistics statistics;
  private final RocksOptions options;
  private volatile LevelSizes sizes;
  private long writtenBytes;
  private long quietChecks;

  UpperLevels(RocksDB db, Statistics statistics, RocksOptions options) {
    this.db = db;
    this.statistics = statistics;
    this.options = options;
    this.sizes = LevelSizes.largest(options);
  }

  LevelSizes sizes() {
    return sizes;
  }

  /** Adapts the levels to the database's size and recent writes. Called periodically. */
  synchronized void resize() throws RocksDBException {
    long before = writtenBytes;
    writtenBytes = statistics.getTickerCount(TickerType.BYTES_WRITTEN);
    boolean isBusy = writtenBytes - before >= options.memtableBytes() / BUSY_MEMTABLE_DIVISOR;
    quietChecks = isBusy ? 0 : quietChecks + 1;
    LevelSizes wanted =
        quietChecks >= QUIET_CHECKS
            ? LevelSizes.smallest(options)
            : LevelSizes.of(options, db.getLongProperty("rocksdb.estimate-live-data-size"));
    if (!wanted.equals(sizes)) {
      sizes = wanted;
      apply(wanted);
    }
  }

  private void apply(LevelSizes wanted) {
    try {
      db.setOptions(
          MutableColumnFamilyOptions.builder()
              .setLevel0FileNumCompactionTrigger(wanted.levelZeroFiles())
              .setMaxBytesForLevelBase(wanted.baseBytes())
              .build());
    } catch (RocksDBException e) {
      // RocksDB applies the options before it saves them, and a store opens without that file.
      LOG.debug("Cannot save RocksDB's options", e);
    }
  }
}
