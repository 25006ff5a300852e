package io.capstan.server.metadata;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.MetadataRecord;
import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.files.FileOps;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A metadata snapshot received from another node, staged in a file until it replaces the local
 * replica (raft-log.md R14). The file is kept until the log resumes from it, so a crash at any
 * point either leaves the old replica or causes the snapshot to be installed again. Thread-safe.
 */
public final class StagedMetadataSnapshot {
  private final FileOps files;
  private final Path file;

  public StagedMetadataSnapshot(FileOps files, Path file) {
    this.files = files;
    this.file = file;
  }

  /** Durably stores a {@link MetadataApplier#replica} snapshot and returns its log position. */
  public LogPosition keep(ByteString replica) throws IOException {
    if (replica.isEmpty()) {
      throw new IOException("the other node has no replica of the metadata group");
    }
    byte[] checked = replica.toByteArray();
    LogPosition position = position(MetadataApplier.record(checked));
    files.writeAtomically(file, checked);
    return position;
  }

  /** Returns the snapshot's last log position, or empty if there is no snapshot. */
  public Optional<LogPosition> position() throws IOException {
    return files.read(file).map(MetadataApplier::record).map(StagedMetadataSnapshot::position);
  }

  /** Replaces the metadata in the store with the snapshot. */
  public void install(RowStore store) throws IOException {
    MetadataRecord record = files.read(file).map(MetadataApplier::record).orElseThrow();
    MetadataApplier.keep(store, position(record), record.getMetadata());
  }

  /** Deletes the snapshot, if there is one. */
  public void remove() throws IOException {
    files.delete(file);
  }

  private static LogPosition position(MetadataRecord record) {
    return new LogPosition(record.getTerm(), record.getIndex());
  }
}
