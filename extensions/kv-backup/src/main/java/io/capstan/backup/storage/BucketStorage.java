package io.capstan.backup.storage;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.FileErrors;
import io.capstan.util.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Backup storage under a prefix of a bucket. Data files pass through a local temporary directory,
 * because their names depend on their content, and because RocksDB reads only local files. Every
 * change to a backup first checks that the lock is still held.
 */
public final class BucketStorage implements BackupStorage {
  private static final String CHOOSE_DIRECTORY =
      "name a writable directory with enough free space: --temp-dir DIR";

  /**
   * The suffix of a preliminary manifest. It has its own key, because a request that timed out can
   * still take effect later, and would then overwrite the final manifest.
   */
  private static final String PARTIAL = ".partial";

  private static final int RESTARTS_MAX = 3;

  private final Bucket bucket;
  private final Path temporary;
  private final Consumer<String> notices;
  private final BucketLock lock;
  private final OutageRetries retries;
  private final Map<String, Path> fetched = new ConcurrentHashMap<>();
  private final AtomicLong localFiles = new AtomicLong();
  private @Nullable ScratchDirectory scratch;
  private LockMode mode = LockMode.READ;

  /** Creates a storage that owns {@code bucket}, and reports waits to {@code notices}. */
  public BucketStorage(Bucket bucket, Path temporary, Consumer<String> notices) {
    this(bucket, temporary, notices, BucketLock.Time.system());
  }

  BucketStorage(Bucket bucket, Path temporary, Consumer<String> notices, BucketLock.Time time) {
    this.bucket = bucket;
    this.temporary = temporary;
    this.notices = notices;
    this.lock = new BucketLock(bucket, time);
    this.retries = new OutageRetries(time, notices);
  }

  @Override
  public void requireExists() {
    if (retries.get(() -> bucket.list(ROOT)).isEmpty()) {
      throw CommandFailed.usage(
          bucket + " has no backups", "name the URL at which the backups were created");
    }
  }

  @Override
  public void createFolder(String folder) {
    // A folder is only a common prefix of names.
  }

  @Override
  public Map<String, Long> list(String folder) {
    Map<String, Long> sizes = new HashMap<>();
    for (var entry : retries.get(() -> bucket.list(folder))) {
      String name = entry.name();
      if (folder.equals(ROOT) && name.endsWith(PARTIAL)) {
        sizes.putIfAbsent(name.substring(0, name.length() - PARTIAL.length()), entry.size());
      } else {
        sizes.put(name, entry.size());
      }
    }
    sizes.keySet().removeAll(DirectoryStorage.HOUSEKEEPING);
    return sizes;
  }

  @Override
  public <T> T read(String name, ContentReader<T> reader) throws IOException {
    try {
      return retries.get(() -> bucket.read(name, reader));
    } catch (NoSuchFileException missing) {
      if (!isManifest(name)) {
        throw missing;
      }
    }
    try {
      return retries.get(() -> bucket.read(name + PARTIAL, reader));
    } catch (NoSuchFileException justCompleted) {
      return retries.get(() -> bucket.read(name, reader));
    }
  }

  @Override
  public void requireSpaceToFetch(long bytes) {
    long free = scratch().toFile().getUsableSpace();
    if (free < bytes) {
      throw CommandFailed.usage(
          "the download needs %s, but %s has %s free"
              .formatted(ByteSizes.text(bytes), temporary, ByteSizes.text(free)),
          CHOOSE_DIRECTORY);
    }
  }

  @Override
  public Path fetch(String name) throws IOException {
    Path local = fetched.get(name);
    if (local == null) {
      local = download(name, incoming());
      fetched.put(name, local);
    }
    return local;
  }

  private Path download(String name, Path to) throws NoSuchFileException {
    try {
      retries.run(() ->
          bucket.read(
              name, content -> Files.copy(content, to, StandardCopyOption.REPLACE_EXISTING)));
      return to;
    } catch (NoSuchFileException e) {
      throw e;
    } catch (IOException e) {
      throw failure(e); // a local problem, which says nothing about the backup
    }
  }

  @Override
  public void write(String name, byte[] content) {
    writeLocked(name, content);
    retries.run(() -> bucket.delete(name + PARTIAL));
  }

  @Override
  public void writeProgress(String name, byte[] content) {
    writeLocked(name + PARTIAL, content);
  }

  private void writeLocked(String name, byte[] content) {
    change(() -> bucket.write(name, content));
    lock.requireHeld(); // otherwise, another command may have deleted the manifest's files
  }

  @Override
  public Path incoming() {
    return scratch().resolve(String.valueOf(localFiles.incrementAndGet()));
  }

  @Override
  public void storeIncoming(Path incoming, String name) throws IOException {
    change(() -> bucket.upload(name, incoming));
  }

  @Override
  public void delete(String name) {
    change(() -> bucket.delete(name));
    if (isManifest(name)) {
      change(() -> bucket.delete(name + PARTIAL));
    }
  }

  @Override
  public void publish(String name, byte[] content) {
    retries.run(() -> bucket.write(name, content));
  }

  @Override
  public void retract(String name) {
    retries.run(() -> bucket.delete(name));
  }

  private static boolean isManifest(String name) {
    return !name.contains("/");
  }

  /** Moves an object only if a second download is corrupt too, which rules out the network. */
  @Override
  public void quarantine(String name, String expectedSha256) {
    try {
      lock.requireHeld();
      Path local = incoming();
      try {
        if (!Sha256.hex(download(name, local)).equals(expectedSha256)) {
          storeIncoming(local, name + DAMAGED);
          delete(name);
        }
      } finally {
        Files.deleteIfExists(local);
      }
    } catch (IOException | CommandFailed readOnly) {
      // The object stays in place and is reported again next time.
    }
  }

  @Override
  public void removePartialFiles() {
    lock.requireHeld();
    bucket.abortUploads(FILES);
  }

  @Override
  public void lock(LockMode mode) {
    this.mode = mode;
    if (mode == LockMode.READ) {
      lockToRead();
    } else if (!retries.get(() -> lock.acquire(mode, notices))) {
      throw DirectoryStorage.inUse(toString());
    }
  }

  @Override
  public <T> T whileLocked(LockedWork<T> work) throws IOException {
    for (int restarts = 0; ; restarts++) {
      try {
        return work.run();
      } catch (CommandFailed e) {
        if (lock.isHeld() || retries.exhausted() || restarts == RESTARTS_MAX) {
          throw e;
        }
        notices.accept(e.getMessage() + "; starting over with a new lock");
        lock(mode);
      }
    }
  }

  private <E extends Exception> void change(OutageRetries.Request<E> request) throws E {
    retries.run(() -> {
      lock.requireHeld();
      request.send();
    });
  }

  private void lockToRead() {
    try {
      if (lock.acquire(LockMode.READ, notices)) {
        return;
      }
    } catch (CommandFailed | OutageException cannotWrite) {
      // Read-only credentials or a full bucket must not prevent a restore. Hashes protect all
      // reads.
      return;
    }
    throw DirectoryStorage.inUse(toString());
  }

  private synchronized Path scratch() {
    if (scratch == null) {
      try {
        scratch = new ScratchDirectory(temporary);
      } catch (IOException e) {
        throw CommandFailed.usage(cannotUse(e), CHOOSE_DIRECTORY);
      }
    }
    return scratch.path();
  }

  @Override
  public String describe(String name) {
    return bucket + "/" + name;
  }

  @Override
  public CommandFailed failure(IOException e) {
    return CommandFailed.unavailable(cannotUse(e), CHOOSE_DIRECTORY);
  }

  private String cannotUse(IOException e) {
    return "the temporary directory %s cannot be used: %s"
        .formatted(temporary, FileErrors.reason(e));
  }

  @Override
  public void close() throws IOException {
    try (bucket;
        lock) {
      if (scratch != null) {
        scratch.close();
      }
    }
  }

  @Override
  public String toString() {
    return bucket.toString();
  }
}
