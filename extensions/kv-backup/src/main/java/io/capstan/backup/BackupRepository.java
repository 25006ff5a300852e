package io.capstan.backup;

import io.capstan.backup.archive.Archive;
import io.capstan.backup.archive.Window;
import io.capstan.backup.storage.BackupStorage;
import io.capstan.backup.storage.LockMode;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.backup.v1.StoredFile;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The backups of a cluster, in a directory or under a prefix of a bucket. The layout is:
 *
 * <pre>
 *   ID.backup         the manifest of the backup ID ({@link Manifests})
 *   bases/ID          an empty file if the backup ID is a follower's base
 *   files/SHA256      a content-addressed file, shared by all backups
 *   archive/          the archived change feeds ({@link Archive})
 *   lock, locks/      the lock of a directory, and the locks of a bucket
 * </pre>
 *
 * <p>Not thread-safe.
 */
final class BackupRepository {
  private static final Duration LOCK_WAIT = Duration.ofMinutes(1);
  private static final Duration BRIEF_LOCK_WAIT = Duration.ofSeconds(3);
  private static final String SUFFIX = ".backup";
  private static final String BASES = "bases/";
  private static final Pattern MANIFEST = Pattern.compile("\\d{8}T\\d{6}Z\\.backup");

  /** The names in {@code files/} that may be deleted. Any others belong to someone else. */
  private static final Pattern DATA_FILE =
      Pattern.compile("\\p{XDigit}{64}(\\.damaged)?|incoming(-\\d+)?\\.tmp");

  private final BackupStorage storage;

  /** The IDs of the bases, listed after the latest {@link #ids}, or null. */
  private @Nullable Set<String> baseIds;

  private BackupRepository(BackupStorage storage) {
    this.storage = storage;
  }

  /** Opens a location that must exist. */
  static BackupRepository open(BackupStorage storage) {
    storage.requireExists();
    return new BackupRepository(storage);
  }

  /** Opens or creates a location. Rejects one with unrelated contents. */
  static BackupRepository openOrMake(BackupStorage storage) throws IOException {
    storage.createFolder(BackupStorage.ROOT);
    Set<String> names = storage.list(BackupStorage.ROOT).keySet();
    if (!names.isEmpty()
        && !names.contains(BackupStorage.FILES)
        && !names.equals(Set.of(BASES))
        && (!names.contains(Archive.FOLDER) || new Archive(storage).chainNames("").isEmpty())
        && names.stream().noneMatch(MANIFEST.asMatchPredicate())) {
      throw CommandFailed.usage(
          storage + " is not empty and is not a backup directory",
          "name a new directory or prefix, or an empty one");
    }
    storage.createFolder(BackupStorage.FILES);
    return new BackupRepository(storage);
  }

  /** Returns the name of a data file in the storage. */
  static String nameOf(StoredFile file) {
    return BackupStorage.FILES + file.getSha256();
  }

  BackupStorage storage() {
    return storage;
  }

  Archive archive() {
    return new Archive(storage);
  }

  /**
   * Acquires a lock until the storage is closed. Waits up to a minute if the holder is likely to be
   * a deletion, or a follower, which can start a backup at any time.
   */
  void lock(LockMode mode, Terminal terminal) throws IOException {
    boolean waits = mode == LockMode.READ || !archive().chainNames("").isEmpty();
    acquire(
        mode,
        waits ? LOCK_WAIT : Duration.ZERO,
        refusal -> terminal.say(refusal.getMessage() + "; waiting up to a minute"));
  }

  void lockToRead(Terminal terminal) throws IOException {
    lock(LockMode.READ, terminal);
  }

  /** Exchanges the current lock for the exclusive one. Returns false, with no lock, if refused. */
  boolean tryLockToDelete() throws IOException {
    try {
      acquire(LockMode.DELETE, BRIEF_LOCK_WAIT, refusal -> {});
      return true;
    } catch (CommandFailed e) {
      if (!storage.isInUse(e)) {
        throw e;
      }
      return false;
    }
  }

  private void acquire(LockMode mode, Duration limit, Consumer<CommandFailed> waits)
      throws IOException {
    long deadline = Ticker.system().nanos() + limit.toNanos();
    for (boolean first = true; ; first = false) {
      try {
        storage.lock(mode);
        return;
      } catch (CommandFailed e) {
        if (!storage.isInUse(e)
            || Ticker.system().nanos() - deadline >= 0
            || !Poll.system().pause()) {
          throw e;
        }
        if (first) {
          waits.accept(e);
        }
      }
    }
  }

  /** Returns the backups that can start a window, whether scheduled or bases, oldest first. */
  List<BackupManifest> starts() throws IOException {
    List<BackupManifest> marked =
        readable().stream()
            .filter(backup -> !backup.getEnded().isEmpty() && backup.getFeedsCount() > 0)
            .toList();
    return marked.isEmpty() ? marked : marked.stream().filter(inventory()::hasAllFiles).toList();
  }

  /** Returns the windows of all keyspaces, including empty ones. */
  List<Window> windows() throws IOException {
    return archive().chainNames("").isEmpty() ? List.of() : archive().windows(starts());
  }

  /** Rejects a location that belongs to a cluster with another name. */
  void requireCluster(BackupManifest backup, ClusterView cluster) {
    if (!backup.getCluster().getClusterId().equals(cluster.clusterId())) {
      throw CommandFailed.usage(
          "%s has backups of cluster %s, and this is cluster %s"
              .formatted(this, backup.getCluster().getClusterId(), cluster.clusterId()),
          "use a separate directory or prefix for each cluster");
    }
  }

  /** Deletes the archived changes that no backup needs, unless a manifest is unreadable. */
  void pruneArchive() throws IOException {
    List<BackupManifest> all = readable();
    if (all.size() == ids().size()) {
      archive().prune(all.stream().filter(backup -> !backup.getEnded().isEmpty()).toList());
    }
  }

  /** Returns the ids of all backups, including interrupted ones, oldest first. */
  List<String> ids() {
    baseIds = null;
    try {
      return storage.list(BackupStorage.ROOT).keySet().stream()
          .filter(name -> name.endsWith(SUFFIX))
          .map(name -> name.substring(0, name.length() - SUFFIX.length()))
          .sorted()
          .toList();
    } catch (IOException e) {
      throw storage.failure(e);
    }
  }

  /**
   * Returns true if a follower took the backup to start a window. Such a base is often taken just
   * after an accident, so it must never replace a scheduled backup.
   */
  boolean isBase(BackupManifest backup) {
    try {
      if (baseIds == null) {
        baseIds = storage.list(BASES).keySet();
      }
      return baseIds.contains(backup.getId());
    } catch (IOException e) {
      throw storage.failure(e);
    }
  }

  /** Returns true if a new backup cannot have this ID. */
  boolean isTaken(String id) throws IOException {
    return ids().contains(id) || storage.list(BASES).containsKey(id);
  }

  /** Marks a backup as a base. This must precede the first version of its manifest. */
  void markAsBase(String id) throws IOException {
    storage.publish(BASES + id, new byte[0]);
    baseIds = null;
  }

  /** Reads the manifest of a backup, and throws if it is corrupt or missing. */
  BackupManifest read(String id) throws IOException {
    return Manifests.parse(storage.read(id + SUFFIX, InputStream::readAllBytes));
  }

  /** A listing of the data files, with their sizes by hash. */
  record Inventory(Map<String, Long> sizes) {
    /** Returns true if the file exists and has the expected size. */
    boolean has(StoredFile file) {
      return sizes.getOrDefault(file.getSha256(), -1L) == file.getSize();
    }

    /**
     * Returns true if all files of a backup exist. Corrupt files count as missing once {@code kv
     * backup verify} has renamed them.
     */
    boolean hasAllFiles(BackupManifest backup) {
      return backup.getCheckpointsList().stream()
          .flatMap(checkpoint -> checkpoint.getFilesList().stream())
          .allMatch(file -> sizes.containsKey(file.getSha256()));
    }
  }

  Inventory inventory() throws IOException {
    return new Inventory(storage.list(BackupStorage.FILES));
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

  /** Fails with a usage error if the backup does not exist. */
  void requireId(String id) {
    if (!ids().contains(id)) {
      throw CommandFailed.usage(
          storage + " has no backup \"" + id + "\"", "see: " + storage.command("list"));
    }
  }

  void write(BackupManifest manifest) throws IOException {
    storage.write(manifest.getId() + SUFFIX, Manifests.toBytes(manifest));
  }

  /** Writes the manifest of a backup that is still running. */
  void writeProgress(BackupManifest manifest) throws IOException {
    storage.writeProgress(manifest.getId() + SUFFIX, Manifests.toBytes(manifest));
  }

  /**
   * Removes backups and all files that no other backup references. The caller holds {@link
   * LockMode#DELETE}, or {@link LockMode#ADD} if the backups are unfinished.
   *
   * @return the backups whose manifests are unreadable; if there are any, no files are removed,
   *     because those backups may reference them
   */
  List<String> remove(List<String> ids) throws IOException {
    for (String id : ids) {
      storage.delete(id + SUFFIX);
    }
    List<String> remaining = ids();
    removeMarkersExcept(remaining);
    Set<String> used = new HashSet<>();
    List<String> unreadable = new ArrayList<>();
    for (String id : remaining) {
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

  /** Removes the markers of absent bases, including those that release 4 has removed. */
  private void removeMarkersExcept(List<String> ids) throws IOException {
    for (String id : storage.list(BASES).keySet()) {
      if (!ids.contains(id) && MANIFEST.matcher(id + SUFFIX).matches()) {
        storage.delete(BASES + id);
      }
    }
  }

  private void removeAllBut(Set<String> used) throws IOException {
    for (String name : storage.list(BackupStorage.FILES).keySet()) {
      if (!used.contains(name) && DATA_FILE.matcher(name).matches()) {
        storage.delete(BackupStorage.FILES + name);
      }
    }
  }

  /** See {@link BackupStorage#command}. */
  String command(String verb) {
    return storage.command(verb);
  }

  @Override
  public String toString() {
    return storage.toString();
  }
}
