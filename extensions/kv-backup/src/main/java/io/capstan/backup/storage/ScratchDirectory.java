package io.capstan.backup.storage;

import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.rocksdb.StagedRows;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A private temporary directory. Its process holds a file lock in it, which lets a later process
 * recognize and delete the directory of one that was killed.
 */
public final class ScratchDirectory implements AutoCloseable {
  private static final String PREFIX = "capstan-backup-scratch-";
  private static final String LOCK = "in-use";

  /** This process's directories. Probing their locks would release them, as POSIX specifies. */
  private static final Set<Path> OPEN = ConcurrentHashMap.newKeySet();

  private final Path path;
  private final FileChannel lock;

  public ScratchDirectory(Path parent) throws IOException {
    path = Files.createTempDirectory(parent.toRealPath(), PREFIX);
    OPEN.add(path);
    // The lock file gets its name only once it is locked.
    Path unnamed = path.resolve(LOCK + ".new");
    lock = FileChannel.open(unnamed, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    var unused = lock.lock();
    Files.move(unnamed, path.resolve(LOCK));
    try (DirectoryStream<Path> all = Files.newDirectoryStream(parent.toRealPath(), PREFIX + "*")) {
      all.forEach(this::deleteIfAbandoned);
    }
  }

  private void deleteIfAbandoned(Path other) {
    try {
      if (OPEN.contains(other)
          || !Files.getOwner(other, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(path))) {
        return;
      }
      try (FileChannel file = FileChannel.open(other.resolve(LOCK), StandardOpenOption.WRITE)) {
        if (file.tryLock() != null) {
          StagedRows.delete(other);
        }
      }
    } catch (IOException | UncheckedIOException | StoreException | OverlappingFileLockException e) {
      // Another command is creating or deleting that directory.
    }
  }

  public Path path() {
    return path;
  }

  @Override
  public void close() throws IOException {
    try (lock) {
      Files.deleteIfExists(path.resolve(LOCK)); // so that no other process deletes concurrently
    }
    StagedRows.delete(path);
    OPEN.remove(path);
  }
}
