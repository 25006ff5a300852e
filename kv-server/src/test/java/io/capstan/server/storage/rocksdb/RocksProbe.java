package io.capstan.server.storage.rocksdb;

import java.util.List;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.PerfLevel;

/** Observations of RocksDB's internals, for tests that count work. */
public record RocksProbe(RocksRowStore store) {
  /** Runs the work, and returns the number of tombstones that this thread's iterators skipped. */
  public long skippedTombstones(Runnable work) {
    return store.whileOpen(open -> {
      open.db().setPerfLevel(PerfLevel.ENABLE_COUNT);
      open.db().getPerfContext().reset();
      work.run();
      return open.db().getPerfContext().getInternalDeleteSkippedCount();
    });
  }

  /**
   * Runs the work, and returns the number of this thread's point lookups in a nonempty memtable.
   */
  public long memtableLookups(Runnable work) {
    return store.whileOpen(open -> {
      open.db().setPerfLevel(PerfLevel.ENABLE_COUNT);
      open.db().getPerfContext().reset();
      work.run();
      return open.db().getPerfContext().getFromMemtableCount();
    });
  }

  /** Returns the number of level-0 files at which RocksDB currently starts a compaction. */
  public int levelZeroTrigger() {
    return store.whileOpen(open -> open.db().getOptions().level0FileNumCompactionTrigger());
  }

  /** Returns the level of each file. */
  public List<Integer> levels() {
    return store.whileOpen(
        open -> open.db().getLiveFilesMetaData().stream().map(LiveFileMetaData::level).toList());
  }

  public boolean allFilesHaveFiltersAndPartitionedIndexes() {
    return store.whileOpen(open ->
        open.db().getPropertiesOfAllTables().values().stream()
            .allMatch(table -> table.getFilterSize() > 0 && table.getIndexPartitions() > 0));
  }
}
