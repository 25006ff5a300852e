package io.capstan.backup.storage;

import io.capstan.server.storage.files.PrivateFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The locks that this process holds on one directory, as operating system locks on its file {@code
 * lock}. READ is a shared lock on byte 0, ADD also an exclusive one on byte 1, and DELETE an
 * exclusive one on the whole file, which is the range that earlier releases lock.
 *
 * <p>All commands of a process use one channel, because Java refuses overlapping locks even if they
 * are shared, and because closing any channel releases all of a process's POSIX locks on the file.
 * Thread-safe.
 */
final class DirectoryLock {
  /** The locked directories by their real paths. It also guards all instances. */
  private static final Map<Path, DirectoryLock> LOCKED = new HashMap<>();

  private final Path directory;
  private final FileChannel file;
  private final List<LockMode> holders = new ArrayList<>();
  private @Nullable FileLock adding;

  /** One command's lock, which must be released exactly once. */
  interface Held {
    void release() throws IOException;
  }

  private DirectoryLock(Path directory) throws IOException {
    this.directory = directory;
    this.file =
        PrivateFiles.open(
            directory.resolve("lock"),
            Set.of(StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE));
  }

  /** Returns the lock, or null if another command holds a conflicting one. Does not wait. */
  static @Nullable Held tryAcquire(Path root, LockMode mode) throws IOException {
    Path directory = root.toRealPath();
    synchronized (LOCKED) {
      DirectoryLock known = LOCKED.get(directory);
      DirectoryLock lock = known != null ? known : new DirectoryLock(directory);
      LOCKED.put(directory, lock);
      try {
        return lock.add(mode) ? () -> lock.release(mode) : null;
      } finally {
        lock.closeIfUnused();
      }
    }
  }

  private boolean add(LockMode mode) throws IOException {
    if (holders.stream().anyMatch(mode::conflictsWith)) {
      return false;
    }
    if (holders.isEmpty()) {
      boolean shared = mode != LockMode.DELETE;
      if (file.tryLock(0, shared ? 1 : Long.MAX_VALUE, shared) == null) {
        return false;
      }
    }
    if (mode == LockMode.ADD) {
      adding = file.tryLock(1, 1, false);
      if (adding == null) {
        return false;
      }
    }
    return holders.add(mode);
  }

  private void release(LockMode mode) throws IOException {
    synchronized (LOCKED) {
      holders.remove(mode);
      try {
        if (mode == LockMode.ADD && adding != null) {
          adding.release();
        }
      } finally {
        closeIfUnused();
      }
    }
  }

  private void closeIfUnused() throws IOException {
    if (holders.isEmpty()) {
      LOCKED.remove(directory);
      file.close();
    }
  }
}
