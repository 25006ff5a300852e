package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.RowKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.TableProperties;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The ingestion of SST files into key ranges that have been deleted. The ranges are cleared first,
 * because a file that overlaps older data goes to level 0, and too many files there stop all writes
 * to the store.
 */
record RocksIngestion(OpenRocks open, List<RowKey> prefixes, CorruptFiles corruptFiles) {
  private static final Logger LOG = LoggerFactory.getLogger(RocksIngestion.class);

  /** Less than half of the 20 files in level 0 at which RocksDB slows writes. */
  private static final int FILES_PER_STEP = 8;

  /** Moves the files into the store in the given order, a few at a time. */
  void run(List<String> files) throws RocksDBException, IOException {
    // After a compaction has reached a corrupt file, RocksDB rejects all writes.
    setAutoCompaction(corruptFiles.isEmpty());
    open.makeDurable();
    deleteCoveredFiles();
    corruptFiles.retain(db().getLiveFilesMetaData());
    verifyRemainingFiles();
    Optional<String> unreadable = corruptFiles.anyError();
    setAutoCompaction(unreadable.isEmpty());
    if (unreadable.isPresent()) {
      LOG.error(
          "A corrupt file cannot be removed, so compaction is disabled and disk usage will grow. Check the disk, and rejoin this node with an empty directory. The read error was: {}",
          unreadable.get());
    } else {
      compact();
      dropRangeTombstones();
    }
    for (int i = 0; i < files.size(); i += FILES_PER_STEP) {
      open.ingest(files.subList(i, Math.min(files.size(), i + FILES_PER_STEP)));
      // The ranges cannot be cleared while another shard has an older view open.
      if (unreadable.isEmpty()
          && Integer.parseInt(db().getProperty("rocksdb.num-files-at-level0")) >= FILES_PER_STEP) {
        compactIngestedFiles();
      }
    }
  }

  /** Moves ingested files out of level 0. All entries of such a file have one sequence number. */
  private void compactIngestedFiles() throws RocksDBException {
    try (CompactRangeOptions options =
        new CompactRangeOptions().setExclusiveManualCompaction(false)) {
      for (LiveFileMetaData file : db().getLiveFilesMetaData()) {
        if (file.level() == 0 && file.smallestSeqno() == file.largestSeqno()) {
          db().compactRange(
                  db().getDefaultColumnFamily(), file.smallestKey(), file.largestKey(), options);
        }
      }
    }
  }

  /** Deletes the files that have no other keys, without reading them. */
  private void deleteCoveredFiles() throws RocksDBException {
    List<byte[]> ends = new ArrayList<>();
    for (RowKey prefix : prefixes) {
      ends.add(prefix.toBytes());
      ends.add(prefix.toPrefixEndBytes());
    }
    open.deleteFiles(ends);
  }

  private void verifyRemainingFiles() {
    db().getLiveFilesMetaData().stream()
        .filter(this::overlaps)
        .flatMap(file -> readError(file).stream())
        .forEach(corruptFiles::add);
  }

  private boolean overlaps(LiveFileMetaData file) {
    return prefixes.stream()
        .anyMatch(prefix ->
            Arrays.compareUnsigned(file.largestKey(), prefix.toBytes()) >= 0
                && Arrays.compareUnsigned(file.smallestKey(), prefix.toPrefixEndBytes()) < 0);
  }

  private static Optional<String> readError(LiveFileMetaData file) {
    try (Options options = new Options();
        SstFileReader reader = new SstFileReader(options)) {
      reader.open(file.path() + file.fileName());
      reader.verifyChecksum();
      return Optional.empty();
    } catch (RocksDBException e) { // A concurrent compaction may have deleted the file.
      return OpenRocks.isUnreadableFile(e)
          ? Optional.of(String.valueOf(e.getMessage()))
          : Optional.empty();
    }
  }

  private void setAutoCompaction(boolean enabled) throws RocksDBException {
    db().setOptions(
            MutableColumnFamilyOptions.builder().setDisableAutoCompactions(!enabled).build());
  }

  private RocksDB db() {
    return open.db();
  }

  private void compact() throws RocksDBException {
    try (CompactRangeOptions options =
        new CompactRangeOptions().setExclusiveManualCompaction(false)) {
      for (RowKey prefix : prefixes) {
        db().compactRange(
                db().getDefaultColumnFamily(),
                prefix.toBytes(),
                prefix.toPrefixEndBytes(),
                options);
      }
    }
  }

  /** Rewrites the files that were moved to the last level unchanged, with their tombstones. */
  private void dropRangeTombstones() throws RocksDBException {
    Map<String, TableProperties> tables = db().getPropertiesOfAllTables();
    for (LiveFileMetaData file : db().getLiveFilesMetaData()) {
      TableProperties table = tables.get(file.path() + file.fileName());
      if (table != null && table.getNumRangeDeletions() > 0 && overlaps(file)) {
        new ManualCompaction().run(db(), file.smallestKey(), file.largestKey());
      }
    }
  }
}
