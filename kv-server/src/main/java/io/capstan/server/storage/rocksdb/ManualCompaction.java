package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.StoreClosedException;
import org.jspecify.annotations.Nullable;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * A store's manual compaction, which is canceled so that closing or reopening the store does not
 * wait for it. Thread-safe; one compaction runs at a time.
 */
final class ManualCompaction {
  private @Nullable CompactRangeOptions running;
  private int suspensions;

  /**
   * Rewrites all files that overlap the range, including those in the last level.
   *
   * @throws StoreClosedException if the compaction was canceled
   */
  void run(RocksDB db, byte[] from, byte[] to) throws RocksDBException {
    try (CompactRangeOptions options = new CompactRangeOptions()) {
      options
          .setExclusiveManualCompaction(false)
          .setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized);
      setRunning(options);
      try {
        db.compactRange(db.getDefaultColumnFamily(), from, to, options);
      } catch (RocksDBException e) {
        Status status = e.getStatus();
        if (status != null && status.getCode() == Status.Code.Incomplete) {
          throw new StoreClosedException("the compaction was canceled: the store is closing");
        }
        throw e;
      } finally {
        setRunning(null);
      }
    }
  }

  private synchronized void setRunning(@Nullable CompactRangeOptions options) {
    running = options;
    if (options != null) {
      options.setCanceled(suspensions > 0);
    }
  }

  /** Cancels the running compaction, and any that starts before {@link #resume}. */
  synchronized void suspend() {
    suspensions++;
    setRunning(running);
  }

  synchronized void resume() {
    suspensions--;
  }
}
