package io.capstan.server.cluster.load;

import com.google.common.util.concurrent.Striped;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.LoadStep;
import io.capstan.server.bulk.IncomingFile;
import io.capstan.server.bulk.RecordFile;
import io.capstan.server.core.Row;
import io.capstan.server.storage.LoadPaths;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.files.DiskGuard;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.rocksdb.SstEntries;
import io.capstan.server.storage.rocksdb.StagedRows;
import io.capstan.util.DurableFiles;
import io.capstan.v1.Chunk;
import io.capstan.v1.LoadFile;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.function.Function;

/** The files that this node has received for loads. Thread-safe; the methods block. */
public final class ReceivedFiles {
  private static final long FILE_BYTES_MAX = 256 << 20;

  private final FileOps files;
  private final LoadPaths paths;
  private final DiskGuard disk;
  private final Striped<Lock> locks = Striped.lazyWeakLock(1024);
  private final Set<LoadFile> directories = ConcurrentHashMap.newKeySet();

  /** Allows one expiry index on the heap at a time. */
  private final Object summarizing = new Object();

  interface Work {
    void run() throws IOException;
  }

  public ReceivedFiles(FileOps files, LoadPaths paths, DiskGuard disk) throws IOException {
    this.files = files;
    this.paths = paths;
    this.disk = disk;
    if (Files.exists(paths.root())) {
      files.list(paths.root()).forEach(name -> LoadPaths.parse(name).ifPresent(directories::add));
    }
  }

  /** Runs work that no other thread may do on the same file. */
  void locked(LoadFile file, Work work) throws IOException {
    Lock lock = locks.get(file);
    lock.lock();
    try {
      work.run();
    } finally {
      lock.unlock();
    }
  }

  IncomingFile incoming(LoadFile file) {
    return new IncomingFile(paths.rows(file));
  }

  void append(LoadFile file, long offset, Chunk chunk) throws IOException {
    append(file, offset, chunk, disk.admitsWrite());
  }

  private void append(LoadFile file, long offset, Chunk chunk, boolean hasRoom) throws IOException {
    if (offset < 0 || offset > FILE_BYTES_MAX) {
      throw RowCheck.invalid("more than " + FILE_BYTES_MAX + " bytes");
    }
    if (!hasRoom) {
      throw CapstanException.of(Failure.DISK_FULL, disk.refusal());
    }
    createDirectory(file);
    locked(file, () -> incoming(file).append(offset, chunk));
  }

  /** Appends to a file that the leader has logged. Like a log entry, it may use the reserve. */
  void appendLogged(LoadFile file, long offset, Chunk chunk) throws IOException {
    append(file, offset, chunk, disk.admitsWrite() || disk.hasHalfOfReserve());
  }

  private synchronized void createDirectory(LoadFile file) throws IOException {
    if (!Files.exists(paths.directory(file))) {
      directories.add(file.toBuilder().clearId().build());
      files.createDirectories(paths.directory(file));
    }
  }

  /**
   * Makes a shard's file durable and ready for its log entry. {@code check} decodes each row, or
   * throws.
   */
  void seal(LoadFile file, long size, Function<RowStore.Entry, Row> check) throws IOException {
    locked(
        file,
        () -> {
          if (summary(file).isEmpty()) {
            incoming(file).finish(size);
            LoadStep.Ingest summary = summarize(file, size, check);
            DurableFiles.syncDirectoryOf(paths.expiries(file));
            new RecordFile(files, paths.summary(file)).write(summary);
          }
        });
  }

  private LoadStep.Ingest summarize(LoadFile file, long size, Function<RowStore.Entry, Row> check) {
    synchronized (summarizing) {
      var summary = new FileSummary();
      try (var entries = new SstEntries(paths.rows(file))) {
        entries.forEachRemaining(entry -> {
          Row row = check.apply(entry);
          summary.add(RowKey.parse(entry.key()), row);
        });
      }
      return summary.finish(size, paths.expiries(file));
    }
  }

  /** Returns the description of a sealed file, or empty if the file is not sealed. */
  Optional<LoadStep.Ingest> summary(LoadFile file) throws IOException {
    return new RecordFile(files, paths.summary(file)).read(LoadStep.Ingest.parser());
  }

  /** Returns the record that this node has ingested all files of a slice. */
  RecordFile completion(LoadFile slice) {
    return new RecordFile(files, paths.directory(slice).resolve("complete"));
  }

  /** Returns a live view of the shards and slices that have a directory. */
  Set<LoadFile> directories() {
    return directories;
  }

  synchronized void delete(LoadFile directory) {
    StagedRows.delete(paths.directory(directory));
    directories.remove(directory);
  }
}
