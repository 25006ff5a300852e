package io.capstan.server.bulk;

import com.google.protobuf.ByteString;
import io.capstan.peer.v1.StoredExport;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.rocksdb.RocksCheckpoint;
import io.capstan.server.storage.rocksdb.StagedRows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The directory of one export: a checkpoint, and the record that makes it valid. Thread-safe. */
final class LocalExport {
  private final Path directory;
  private final RecordFile recordFile;

  // Written before the export is shared.
  private StoredExport stored = StoredExport.getDefaultInstance();
  private List<KeyRange> ranges = List.of();

  // Guarded by this.
  private @Nullable RocksCheckpoint checkpoint;
  private boolean closed;

  private volatile long usedNanos;

  LocalExport(FileOps files, Path directory) {
    this.directory = directory;
    this.recordFile = new RecordFile(files, directory.resolve("EXPORT"));
  }

  StoredExport stored() {
    return stored;
  }

  /** Reads the record after a restart. Returns false if the export is incomplete. */
  boolean load() throws IOException {
    recordFile.read(StoredExport.parser()).ifPresent(this::set);
    return stored.hasManifest();
  }

  /** Takes the checkpoint, and completes and stores the record. */
  void create(StoredExport.Builder export, Exporter exporter) throws IOException {
    recordFile.files().createDirectories(directory);
    Exporter.Contents contents =
        exporter.export(
            export.getRequest().getSubject(),
            export.getReceiver(),
            store -> {
              store.checkpoint(storeDirectory());
              return checkpoint().view();
            });
    contents.prefixes().stream()
        .map(RowKey::toBytes)
        .sorted(Arrays::compareUnsigned)
        .map(ByteString::copyFrom)
        .forEachOrdered(export::addPrefixes);
    List<KeyRange> exported = rangesOf(export.getPrefixesList());
    checkpoint().retain(exported);
    export
        .getManifestBuilder()
        .setDescription(contents.description())
        .addAllParts(ExtentPlan.of(checkpoint(), exported));
    set(export.build());
    recordFile.write(stored);
  }

  private void set(StoredExport export) {
    stored = export;
    ranges = rangesOf(export.getPrefixesList());
  }

  private static List<KeyRange> rangesOf(List<ByteString> prefixes) {
    return prefixes.stream()
        .map(prefix -> RowKey.parse(prefix.toByteArray()))
        .map(prefix -> new KeyRange(prefix.toBytes(), prefix.toPrefixEndBytes()))
        .toList();
  }

  /** Returns the first exported entries in [from, to). */
  RocksCheckpoint.Page read(byte[] from, byte[] to) {
    List<KeyRange> wanted = new ArrayList<>();
    for (KeyRange range : ranges) {
      byte[] start = Arrays.compareUnsigned(from, range.from()) > 0 ? from : range.from();
      byte[] end = Arrays.compareUnsigned(to, range.to()) < 0 ? to : range.to();
      if (Arrays.compareUnsigned(start, end) < 0) {
        wanted.add(new KeyRange(start, end));
      }
    }
    return checkpoint().read(wanted);
  }

  void markUsed(long nowNanos) {
    usedNanos = nowNanos;
  }

  long idleNanos(long nowNanos) {
    return nowNanos - usedNanos;
  }

  /** Returns the size of the files that the store has deleted, and only this checkpoint keeps. */
  long retainedBytes() {
    long bytes = 0;
    try (Stream<Path> files = Files.list(storeDirectory())) {
      for (Path file : files.toList()) {
        bytes += Files.getAttribute(file, "unix:nlink").equals(1) ? Files.size(file) : 0;
      }
      return bytes;
    } catch (IOException | UnsupportedOperationException e) {
      return Long.MAX_VALUE;
    }
  }

  private synchronized RocksCheckpoint checkpoint() {
    if (closed) {
      throw new StoreClosedException("the export " + directory + " is closed");
    }
    if (checkpoint == null) {
      checkpoint = new RocksCheckpoint(storeDirectory());
    }
    return checkpoint;
  }

  private Path storeDirectory() {
    return directory.resolve("store");
  }

  synchronized void close() {
    closed = true;
    if (checkpoint != null) {
      checkpoint.close();
    }
  }

  void delete() throws IOException {
    try {
      close();
    } finally {
      recordFile.delete();
      StagedRows.delete(directory);
    }
  }
}
