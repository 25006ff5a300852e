package io.capstan.server.strong.shard;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.capstan.log.v1.AppliedRecord;
import io.capstan.peer.v1.StoredExport;
import io.capstan.server.bulk.RecordFile;
import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.rocksdb.StagedRows;
import io.capstan.server.strong.apply.ShardContents;
import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The staging area for STRONG shard snapshots received from other nodes. Each snapshot has its own
 * directory until it replaces the local rows (raft-log.md R14).
 *
 * <p>A snapshot is valid once its {@code COMPLETE} file exists, which records the last included log
 * entry. The snapshot is kept until the shard's log resumes from it, so a crash at any point either
 * leaves the old rows or causes the snapshot to be installed again. Until then, the file {@code
 * SOURCE} names the export from which the download can resume. A shard has one transfer at a time,
 * but may be removed concurrently.
 */
public final class StagedSnapshots {
  private static final Logger LOG = LoggerFactory.getLogger(StagedSnapshots.class);
  private static final String COMPLETE = "COMPLETE";
  private static final String PREFIX = "shard-";

  /** RocksDB's estimate for an empty range can include neighboring blocks. */
  private static final long EMPTY_BYTES_MAX = 64 << 10;

  private final FileOps files;
  private final Path directory;

  public StagedSnapshots(FileOps files, Path directory) {
    this.files = files;
    this.directory = directory;
  }

  /** Returns the shards whose download can be resumed, and removes other incomplete snapshots. */
  List<Integer> recover() throws IOException {
    files.createDirectories(directory);
    List<Integer> resumable = new ArrayList<>();
    for (String name : files.list(directory)) {
      if (name.matches(PREFIX + "\\d{1,5}")) {
        int shard = Integer.parseInt(name.substring(PREFIX.length()));
        if (complete(shard).isEmpty() && source(shard).isPresent()) {
          resumable.add(shard);
        } else {
          removeIncomplete(shard);
        }
      }
    }
    return resumable;
  }

  /** Removes all incomplete snapshots. */
  public void removeIncomplete() throws IOException {
    for (int shard : recover()) {
      remove(shard);
    }
  }

  synchronized void removeIncomplete(int shard) throws IOException {
    if (complete(shard).isEmpty()) {
      remove(shard);
    }
  }

  /**
   * Starts receiving a snapshot, removing any existing one for the shard.
   *
   * @param source the export, or an empty record if the transfer cannot be resumed
   */
  synchronized void begin(int shard, StoredExport source) throws IOException {
    remove(shard);
    files.createDirectories(of(shard));
    sourceFile(shard).write(source);
  }

  /** Returns the export that the shard's staged files belong to. */
  Optional<StoredExport> source(int shard) throws IOException {
    return sourceFile(shard).read(StoredExport.parser());
  }

  /** Adds the applied record to the other files, and durably marks the snapshot complete. */
  synchronized LogPosition finish(int shard, AppliedRecord applied) throws IOException {
    if (!Files.exists(sourceFile(shard).path())) {
      throw new IOException("the replica was removed during the transfer");
    }
    try (StagedRows last = new StagedRows(of(shard))) {
      byte[] key = new ShardKeys(shard).applied().toBytes();
      // Clear the clean-shutdown flag, which applies only to the source node.
      last.add(key, RecordCodec.encode(key, applied.toBuilder().clearComplete().build()));
      last.finish();
    }
    Path marker = of(shard).resolve(COMPLETE);
    DurableFiles.syncDirectoryOf(marker);
    files.writeAtomically(
        marker, (applied.getTerm() + " " + applied.getIndex()).getBytes(US_ASCII));
    return new LogPosition(applied.getTerm(), applied.getIndex());
  }

  private RecordFile sourceFile(int shard) {
    return new RecordFile(files, of(shard).resolve("SOURCE"));
  }

  /** Returns the last log position in the shard's snapshot, or empty if none is complete. */
  Optional<LogPosition> complete(int shard) throws IOException {
    return files.read(of(shard).resolve(COMPLETE)).map(StagedSnapshots::position);
  }

  private static LogPosition position(byte[] written) {
    String[] parts = new String(written, US_ASCII).split(" ", -1);
    return new LogPosition(Long.parseLong(parts[0]), Long.parseLong(parts[1]));
  }

  /** Replaces the shard's contents in the store with the complete snapshot. */
  void install(int shard, RowStore store) {
    List<RowKey> prefixes;
    try (RowStore.View before = store.snapshot()) {
      prefixes =
          ShardContents.prefixes(before, new ShardKeys(shard)).stream()
              .filter(prefix -> !isEmpty(store, before, prefix))
              .toList();
    }
    // An open view would keep the old rows, and force the new files into level 0.
    store.replace(prefixes, of(shard));
  }

  /** Clearing an empty range would needlessly compact the files of other shards that span it. */
  private static boolean isEmpty(RowStore store, RowStore.View view, RowKey prefix) {
    try {
      return store.diskBytes(List.of(prefix)) <= EMPTY_BYTES_MAX
          && !view.entries(prefix, RowStore.PageLimit.FIRST).iterator().hasNext();
    } catch (StoreException unreadable) {
      return false;
    }
  }

  /** Removes the shard's snapshot, complete or not. Does nothing if there is none. */
  synchronized void remove(int shard) throws IOException {
    // Delete the markers first, which invalidates the remaining files.
    sourceFile(shard).delete();
    new RecordFile(files, of(shard).resolve(COMPLETE)).delete();
    StagedRows.delete(of(shard));
  }

  /** Removes the snapshot of a removed replica, whose download may still be writing files. */
  void abandon(int shard) throws IOException {
    try {
      remove(shard);
    } catch (StoreException | UncheckedIOException e) {
      // The markers are gone, so the download fails and deletes the rest.
      LOG.debug("Cannot delete all staged files of shard {} yet", shard, e);
    }
  }

  /** Returns the directory of the shard's files. */
  Path of(int shard) {
    return directory.resolve(PREFIX + shard);
  }
}
