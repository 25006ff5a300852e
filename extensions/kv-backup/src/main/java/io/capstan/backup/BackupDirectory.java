package io.capstan.backup;

import io.capstan.backup.v1.BackupManifest;
import io.capstan.backup.v1.StoredFile;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.output.FileErrors;
import io.capstan.server.files.PrivateFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A directory that holds the backups of a cluster. Its layout is:
 *
 * <pre>
 *   ID.backup         the manifest of the backup ID ({@link Manifests})
 *   files/SHA256      a content-addressed file, shared by all backups
 *   lock              locked by any process that modifies the directory
 * </pre>
 *
 * <p>Not thread-safe.
 */
final class BackupDirectory {
  private static final String SUFFIX = ".backup";
  private static final String TEMPORARY = ".tmp";
  private static final String FILES = "files";
  private static final String LOCK = "lock";

  private final Path root;

  private BackupDirectory(Path root) {
    this.root = root;
  }

  /** Opens a directory that must exist. */
  static BackupDirectory open(Path root) {
    if (!Files.isDirectory(root)) {
      throw CommandFailed.usage(
          root + (Files.exists(root) ? " is not a directory" : " does not exist"),
          "name the directory that was given to kv backup create");
    }
    return new BackupDirectory(root);
  }

  /** Opens or creates a backup directory. Rejects a directory with unrelated contents. */
  static BackupDirectory openOrMake(Path root) {
    try {
      Path parent = root.toAbsolutePath().getParent();
      if (parent != null && !Files.isDirectory(parent)) {
        Files.createDirectories(parent);
      }
      if (!Files.isDirectory(root)) {
        Files.createDirectories(root, PrivateFiles.directory(root));
      }
      if (!Files.isDirectory(root.resolve(FILES)) && !isEmpty(root)) {
        throw CommandFailed.usage(
            root + " is not empty and is not a backup directory",
            "name a new directory, or an empty one");
      }
      Files.createDirectories(root.resolve(FILES), PrivateFiles.directory(root));
      return new BackupDirectory(root);
    } catch (IOException e) {
      throw failure(e);
    }
  }

  private static boolean isEmpty(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.allMatch(path -> path.endsWith("lost+found") || path.endsWith(LOCK));
    }
  }

  /** Converts an I/O failure. A bad path or permission is a usage error; a full disk is not. */
  static CommandFailed failure(IOException e) {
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

  /** Acquires an exclusive lock, which is held until the result is closed. */
  AutoCloseable lock() {
    return lock(false);
  }

  /** Acquires a shared lock, which prevents changes until the result is closed. */
  AutoCloseable lockToRead() {
    boolean writable = Files.isWritable(root);
    return writable ? lock(true) : () -> {}; // a read-only directory needs no lock
  }

  private AutoCloseable lock(boolean shared) {
    try {
      FileChannel file =
          PrivateFiles.open(
              root.resolve(LOCK),
              Set.of(StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE));
      FileLock lock;
      try {
        lock = file.tryLock(0, Long.MAX_VALUE, shared);
      } catch (OverlappingFileLockException e) {
        lock = null;
      }
      if (lock == null) {
        file.close();
        throw CommandFailed.unavailable(
            "another kv backup command is using " + root, "retry when that command has finished");
      }
      return file;
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /** Returns the ids of all backups, including interrupted ones, oldest first. */
  List<String> ids() {
    try (Stream<Path> entries = Files.list(root)) {
      return entries
          .map(path -> String.valueOf(path.getFileName()))
          .filter(name -> name.endsWith(SUFFIX))
          .map(name -> name.substring(0, name.length() - SUFFIX.length()))
          .sorted()
          .toList();
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /** Reads the manifest of a backup, and throws if it is corrupt or missing. */
  BackupManifest read(String id) throws IOException {
    return Manifests.parse(Files.readAllBytes(manifest(id)));
  }

  /**
   * Returns true if all files of a backup exist. Corrupt files count as missing once {@code kv
   * backup verify} has renamed them.
   */
  boolean hasAllFiles(BackupManifest backup) {
    return backup.getCheckpointsList().stream()
        .flatMap(checkpoint -> checkpoint.getFilesList().stream())
        .allMatch(file -> Files.exists(file(file.getSha256())));
  }

  /** Returns the readable manifests, oldest first. */
  List<BackupManifest> readable() {
    List<BackupManifest> found = new ArrayList<>();
    for (String id : ids()) {
      try {
        found.add(read(id));
      } catch (IOException corrupt) {
        // kv backup list and kv backup verify report this manifest.
      }
    }
    return found;
  }

  /**
   * Returns the backup with the given id. If the id is empty, returns the latest complete backup,
   * provided that all backups are of one cluster and that their dates identify the latest.
   */
  BackupManifest choose(String id, Instant now) {
    if (!id.isEmpty()) {
      return require(id);
    }
    List<String> ids = ids();
    for (int i = ids.size() - 1; i >= 0; i--) {
      BackupManifest latest = require(ids.get(i)); // never fall back silently
      if (!latest.getEnded().isEmpty()) {
        requireOneCluster();
        requirePlausibleDate(latest.getId(), now);
        return latest;
      }
    }
    throw CommandFailed.usage(root + " has no complete backup", "see: kv backup list " + root);
  }

  /**
   * Rejects backups of several clusters, because the latest may be of the empty cluster that is
   * waiting for the restore.
   */
  private void requireOneCluster() {
    Map<String, String> latest = new LinkedHashMap<>();
    readable().stream()
        .filter(backup -> !backup.getEnded().isEmpty())
        .forEach(backup -> latest.put(Manifests.cluster(backup), backup.getId()));
    if (latest.size() > 1) {
      throw CommandFailed.usage(
          "%s has backups of %d clusters; the latest of each: %s"
              .formatted(
                  root,
                  latest.size(),
                  latest.entrySet().stream()
                      .map(each -> each.getValue() + " of " + each.getKey())
                      .collect(Collectors.joining(", "))),
          "name the one to restore: kv backup restore %s BACKUP".formatted(root));
    }
  }

  /** Rejects a future-dated backup as the default if a backup dated in the past may be newer. */
  private void requirePlausibleDate(String latest, Instant now) {
    if (!BackupIds.isInFuture(latest, now)) {
      return;
    }
    Optional<String> past =
        readable().stream()
            .filter(backup -> !backup.getEnded().isEmpty())
            .map(BackupManifest::getId)
            .filter(id -> !BackupIds.isInFuture(id, now))
            .max(String::compareTo);
    if (past.isPresent()) {
      throw CommandFailed.usage(
          "backup %s is dated in the future, so %s may be the latest; this machine's clock reads %s"
              .formatted(latest, past.get(), now),
          "name the one to restore: kv backup restore %s BACKUP".formatted(root));
    }
  }

  private BackupManifest require(String id) {
    requireId(id);
    try {
      return read(id);
    } catch (IOException e) {
      throw CommandFailed.usage(
          manifest(id) + " cannot be read: " + FileErrors.reason(e),
          "name another one to restore; see: kv backup list " + root);
    }
  }

  /** Fails with a usage error if the backup does not exist. */
  void requireId(String id) {
    if (!ids().contains(id)) {
      throw CommandFailed.usage(
          root + " has no backup \"" + id + "\"", "see: kv backup list " + root);
    }
  }

  void write(BackupManifest manifest) throws IOException {
    Path temporary = root.resolve(manifest.getId() + TEMPORARY);
    try {
      try (FileChannel file = PrivateFiles.open(temporary, Copy.NEW_FILE)) {
        Copy.writeFully(file, Manifests.toBytes(manifest));
        file.force(true);
      }
      force(root.resolve(FILES)); // the files must be durable before the manifest
      Files.move(temporary, manifest(manifest.getId()), StandardCopyOption.ATOMIC_MOVE);
      force(root); // before retention removes an older backup
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  private static void force(Path directory) {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    } catch (IOException unsupported) {
      // Some network file systems cannot sync a directory.
    }
  }

  /** Returns the temporary path of a file whose hash is not known yet. */
  Path incoming() {
    return file("incoming" + TEMPORARY);
  }

  /** Deletes the temporary files that a killed process has left. The caller holds the lock. */
  void removeTemporaryFiles() throws IOException {
    Files.deleteIfExists(incoming());
    try (DirectoryStream<Path> manifests =
        Files.newDirectoryStream(root, "[0-9]*T[0-9]*Z" + TEMPORARY)) {
      for (Path file : manifests) {
        Files.delete(file);
      }
    }
  }

  /** Returns the path of the file with the given hash, whether or not it exists. */
  Path file(String sha256) {
    return root.resolve(FILES).resolve(sha256);
  }

  /** Returns true if the file exists and has the expected size. */
  boolean has(StoredFile file) {
    try {
      return Files.size(file(file.getSha256())) == file.getSize();
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Removes backups and all files that no other backup references.
   *
   * @return the backups whose manifests are unreadable; if there are any, no files are removed,
   *     because those backups may reference them
   */
  List<String> remove(List<String> ids) throws IOException {
    for (String id : ids) {
      Files.deleteIfExists(manifest(id));
    }
    Set<String> used = new HashSet<>();
    List<String> unreadable = new ArrayList<>();
    for (String id : ids()) {
      try {
        read(id).getCheckpointsList().stream()
            .flatMap(checkpoint -> checkpoint.getFilesList().stream())
            .forEach(file -> used.add(file.getSha256()));
      } catch (IOException e) {
        unreadable.add(id);
      }
    }
    if (unreadable.isEmpty()) {
      removeAllBut(used);
    }
    return unreadable;
  }

  private void removeAllBut(Set<String> used) throws IOException {
    List<Path> all;
    try (Stream<Path> entries = Files.list(root.resolve(FILES))) {
      all = entries.toList();
    }
    for (Path file : all) {
      if (!used.contains(String.valueOf(file.getFileName()))) {
        Files.deleteIfExists(file);
      }
    }
  }

  private Path manifest(String id) {
    return root.resolve(id + SUFFIX);
  }

  @Override
  public String toString() {
    return root.toString();
  }
}
