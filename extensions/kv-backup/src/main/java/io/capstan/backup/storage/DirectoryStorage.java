package io.capstan.backup.storage;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.output.FileErrors;
import io.capstan.runtime.Randoms;
import io.capstan.server.storage.files.PrivateFiles;
import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Backup storage in a directory, with a {@link DirectoryLock}. */
public final class DirectoryStorage implements BackupStorage {
  /** The entries of a location that are not content, whichever kind of storage created them. */
  static final Set<String> HOUSEKEEPING = Set.of("lock", BucketLock.FOLDER, "lost+found/");

  private static final String TEMPORARY = ".tmp";

  private final Path root;
  private final AtomicLong incomingFiles = new AtomicLong();
  private DirectoryLock.@Nullable Held lock;

  public DirectoryStorage(Path root) {
    this.root = root;
  }

  @Override
  public boolean isLocal() {
    return true;
  }

  @Override
  public void requireExists() {
    if (!Files.isDirectory(root)) {
      throw CommandFailed.usage(
          root + (Files.exists(root) ? " is not a directory" : " does not exist"),
          "name the directory in which the backups were created");
    }
  }

  @Override
  public void createFolder(String folder) throws IOException {
    DurableFiles.createDirectories(root.resolve(folder), PrivateFiles.directory(root));
  }

  @Override
  public Map<String, Long> list(String folder) throws IOException {
    Map<String, Long> sizes = new HashMap<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(root.resolve(folder))) {
      for (Path entry : entries) {
        // File.length does not fail if another command has just removed the entry.
        sizes.put(
            entry.getFileName() + (Files.isDirectory(entry) ? "/" : ""), entry.toFile().length());
      }
    } catch (NoSuchFileException e) {
      return Map.of();
    }
    sizes.keySet().removeAll(HOUSEKEEPING);
    return Collections.unmodifiableMap(sizes);
  }

  @Override
  public <T> T read(String name, ContentReader<T> reader) throws IOException {
    try (InputStream content = Files.newInputStream(root.resolve(name))) {
      return reader.read(content);
    }
  }

  @Override
  public void requireSpaceToFetch(long bytes) {
    // Files are read in place.
  }

  @Override
  public Path fetch(String name) {
    return root.resolve(name).toAbsolutePath();
  }

  @Override
  public void write(String name, byte[] content) throws IOException {
    Path temporary = root.resolve(name.replaceFirst("\\.\\w+$", "") + TEMPORARY);
    if (Files.isDirectory(root.resolve(FILES))) {
      DurableFiles.syncDirectory(root.resolve(FILES)); // the files must precede their manifest
    }
    DurableFiles.replace(root.resolve(name), temporary, content, PrivateFiles.file(root));
  }

  @Override
  public void publish(String name, byte[] content) throws IOException {
    // The root is not created, because a missing one may be an unmounted volume.
    Path folder = root;
    for (Path part : Objects.requireNonNull(Path.of(name).getParent())) {
      DurableFiles.createDirectories(
          folder.toRealPath().resolve(part), PrivateFiles.directory(root));
      folder = folder.resolve(part);
    }
    Path temporary =
        root.resolve(name + "." + Long.toHexString(Randoms.system().nextLong()) + TEMPORARY);
    DurableFiles.replace(root.resolve(name), temporary, content, PrivateFiles.file(root));
  }

  @Override
  public void retract(String name) throws IOException {
    delete(name);
  }

  @Override
  public void deleteFolderIfEmpty(String folder) throws IOException {
    try {
      delete(folder);
    } catch (DirectoryNotEmptyException e) {
      // The remaining files are new, or belong to someone else.
    }
  }

  @Override
  public Path incoming() {
    return root.resolve(FILES + "incoming-" + incomingFiles.incrementAndGet() + TEMPORARY);
  }

  @Override
  public void storeIncoming(Path incoming, String name) throws IOException {
    Files.move(incoming, root.resolve(name), StandardCopyOption.ATOMIC_MOVE);
  }

  @Override
  public void delete(String name) throws IOException {
    if (name.startsWith(FILES)) {
      Files.deleteIfExists(root.resolve(name));
    } else { // A manifest that came back after a power failure would list files that are gone.
      DurableFiles.delete(root.resolve(name));
    }
  }

  @Override
  public void quarantine(String name, String expectedSha256) {
    try {
      Files.move(
          root.resolve(name), root.resolve(name + DAMAGED), StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException readOnly) {
      // The file stays in place and is reported again next time.
    }
  }

  @Override
  public void removePartialFiles() throws IOException {
    deleteMatching(root.resolve(FILES), "incoming{,-[0-9]*}" + TEMPORARY);
    deleteMatching(root, "[0-9]*T[0-9]*Z" + TEMPORARY);
  }

  private static void deleteMatching(Path directory, String glob) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, glob)) {
      for (Path file : files) {
        Files.delete(file);
      }
    }
  }

  @Override
  public void lock(LockMode mode) throws IOException {
    close();
    if (mode != LockMode.READ || Files.isWritable(root)) {
      lock = DirectoryLock.tryAcquire(root, mode);
      if (lock == null) {
        throw inUse(toString());
      }
    }
  }

  static CommandFailed inUse(String location) {
    return CommandFailed.unavailable(
        "another kv backup command is using " + location, "retry when that command has finished");
  }

  @Override
  public String describe(String name) {
    return root.resolve(name).toString();
  }

  /** Converts an I/O failure. A bad path or permission is a usage error; a full disk is not. */
  @Override
  public CommandFailed failure(IOException e) {
    String message = "the backup directory cannot be used: " + FileErrors.reason(e);
    String hint = "check that it is writable and has free space, then run the same command again";
    boolean wrongPath =
        e instanceof AccessDeniedException
            || e instanceof NoSuchFileException
            || e instanceof FileAlreadyExistsException
            || message.contains("Not a directory");
    return wrongPath
        ? CommandFailed.usage(message, hint)
        : CommandFailed.unavailable(message, hint);
  }

  @Override
  public void close() throws IOException {
    DirectoryLock.Held held = lock;
    lock = null;
    if (held != null) {
      held.release();
    }
  }

  @Override
  public String toString() {
    return root.toString();
  }
}
