package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.Staging;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A {@link Staging} in SST files, which wait in a subdirectory of the store. */
final class RocksStaging implements Staging {
  private static final String DIRECTORY = "staging";

  /** The level-0 files, beyond those that start a compaction, at which an ingestion waits. */
  private static final int EXCESS_FILES_MAX = 4;

  private final RocksRowStore store;
  private final Path directory;
  private final StagedRows files;

  RocksStaging(RocksRowStore store, Path storeDirectory) throws IOException {
    this.store = store;
    this.directory =
        Files.createTempDirectory(Files.createDirectories(storeDirectory.resolve(DIRECTORY)), "");
    this.files = new StagedRows(directory);
  }

  /** Deletes the files that an earlier process left behind. */
  static void deleteAll(Path storeDirectory) {
    StagedRows.delete(storeDirectory.resolve(DIRECTORY));
  }

  @Override
  public void add(byte[] key, byte[] value) {
    files.add(key, value);
  }

  @Override
  public void adopt(Path file) {
    var unused =
        store.whileOpen(open -> Files.createLink(directory.resolve(file.getFileName()), file));
  }

  @Override
  public void finish() {
    files.finish();
  }

  @Override
  public boolean shouldWait() {
    String count = store.whileOpen(open -> open.db().getProperty("rocksdb.num-files-at-level0"));
    int compacted = store.whileOpen(open -> open.levels().sizes().levelZeroFiles());
    return store.isCompactable() && Integer.parseInt(count) >= compacted + EXCESS_FILES_MAX;
  }

  @Override
  public void ingest() {
    store.runWhileOpen(open -> {
      open.makeDurable(); // The files bypass the log, and must not overtake its writes.
      open.ingest(StagedRows.links(directory));
    });
  }

  @Override
  public void close() {
    files.close();
    StagedRows.delete(directory);
  }
}
