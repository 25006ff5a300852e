package io.capstan.server.strong.shard;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.capstan.log.v1.AppliedRecord;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.rocksdb.StagedRows;
import io.capstan.server.strong.apply.ShardContents;
import io.capstan.server.strong.log.LogPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * The staging area for STRONG shard snapshots received from other nodes. Each snapshot has its own
 * directory until it replaces the local rows (raft-log.md R14).
 *
 * <p>A snapshot is valid once its {@code COMPLETE} file exists, which records the last included log
 * entry. The snapshot is kept until the shard's log resumes from it, so a crash at any point either
 * leaves the old rows or causes the snapshot to be installed again. Not safe for concurrent use on
 * the same shard.
 */
public final class StagedSnapshots {
  private static final String COMPLETE = "COMPLETE";

  private final FileOps files;
  private final Path directory;

  public StagedSnapshots(FileOps files, Path directory) {
    this.files = files;
    this.directory = directory;
  }

  /** Removes incomplete snapshots left by a crash. */
  public void removeIncomplete() throws IOException {
    files.createDirectories(directory);
    for (String name : files.list(directory)) {
      if (name.startsWith("shard-")
          && files.read(directory.resolve(name).resolve(COMPLETE)).isEmpty()) {
        StagedRows.delete(directory.resolve(name));
      }
    }
  }

  /** A snapshot that is being received. */
  final class Incoming implements AutoCloseable {
    private final Path stagingDirectory;
    private final StagedRows rows;
    private final byte[] appliedKey;
    private LogPosition last = LogPosition.NOTHING;
    private boolean complete;

    private Incoming(int shard) throws IOException {
      remove(shard);
      stagingDirectory = of(shard);
      files.createDirectories(stagingDirectory);
      rows = new StagedRows(stagingDirectory);
      appliedKey = new ShardKeys(shard).applied().toBytes();
    }

    /** Adds an entry of the source's store. Entries must be added in key order. */
    void add(byte[] key, byte[] value) {
      if (!Arrays.equals(key, appliedKey)) {
        rows.add(key, value);
        return;
      }
      AppliedRecord applied = RecordCodec.decode(key, value, AppliedRecord.parser());
      last = new LogPosition(applied.getTerm(), applied.getIndex());
      // Clear the clean-shutdown flag, which applies only to the source node.
      rows.add(key, RecordCodec.encode(key, applied.toBuilder().clearComplete().build()));
    }

    /** Durably marks the snapshot complete and returns its last log position. */
    LogPosition complete() throws IOException {
      if (last.equals(LogPosition.NOTHING)) {
        throw new IOException("the source node has no data for the shard");
      }
      rows.finish();
      byte[] position = (last.term() + " " + last.index()).getBytes(US_ASCII);
      files.writeAtomically(stagingDirectory.resolve(COMPLETE), position);
      complete = true;
      return last;
    }

    /** Deletes the staged data unless the snapshot is complete. */
    @Override
    public void close() {
      rows.close();
      if (!complete) {
        StagedRows.delete(stagingDirectory);
      }
    }
  }

  /** Starts receiving a snapshot, removing any existing one for the shard. */
  Incoming begin(int shard) throws IOException {
    return new Incoming(shard);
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
      prefixes = ShardContents.prefixes(before, new ShardKeys(shard));
    }
    // An open view would keep the old rows, and force the new files into level 0.
    store.replace(prefixes, of(shard));
  }

  /** Removes the shard's snapshot, complete or not. Does nothing if there is none. */
  void remove(int shard) throws IOException {
    // Delete the marker first, which invalidates the remaining files.
    files.delete(of(shard).resolve(COMPLETE));
    StagedRows.delete(of(shard));
  }

  private Path of(int shard) {
    return directory.resolve("shard-" + shard);
  }
}
