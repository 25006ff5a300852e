package io.capstan.server.storage.rocksdb;

/**
 * The sizes at which RocksDB compacts its two upper levels. Larger levels merge more writes in one
 * compaction, but keep more overwritten rows on disk and in the way of scans. They therefore grow
 * with the store (decision 045).
 *
 * @param levelZeroFiles the number of flushed files that starts a compaction
 * @param baseBytes the size of the level that receives them, which also limits that of level 0
 */
record LevelSizes(int levelZeroFiles, long baseBytes) {
  // RocksDB's defaults.
  private static final int LEVEL_ZERO_FILES_MIN = 4;
  private static final long BASE_BYTES_MIN = 256 << 20;

  /** Leaves room for the flushes during a compaction, because writes slow down at 20 files. */
  private static final int LEVEL_ZERO_FILES_MAX = 8;

  /** Returns the sizes for a store that holds about {@code liveBytes} of current entries. */
  static LevelSizes of(RocksOptions options, long liveBytes) {
    // Both levels together must neither outgrow the rows nor exceed one compaction.
    long levelBytes = Math.min(liveBytes, options.compactionBytes()) / 2;
    long wanted = Math.min(LEVEL_ZERO_FILES_MAX, levelBytes / options.memtableBytes());
    int files = (int) Math.max(LEVEL_ZERO_FILES_MIN, wanted);
    long baseBytes = Math.max(BASE_BYTES_MIN, files * options.memtableBytes());
    return new LevelSizes(files, Math.min(baseBytes, options.compactionBytes()));
  }

  static LevelSizes smallest(RocksOptions options) {
    return of(options, 0);
  }

  /** Returns the sizes with which a store opens, so that a restart causes no compaction. */
  static LevelSizes largest(RocksOptions options) {
    return of(options, Long.MAX_VALUE);
  }
}
