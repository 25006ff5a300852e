package io.capstan.server.storage.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A node's open and locked data directory, which holds all of its persistent state.
 *
 * <pre>
 *   IDENTITY   the owning cluster and node
 *   LOCK       locked while a process uses the directory
 *   pid        the ID of that process
 *   strong/    rows of STRONG keyspaces
 *   eventual/  rows of EVENTUAL keyspaces
 *   raft/      logs of the Raft groups
 *   copies/    shard snapshots being received from other nodes
 *   loads/     files of unfinished restores
 *   way-back   whether the node can be downgraded to release 1
 *   native/    RocksDB's native library, a cache that may be deleted
 *   logs/      diagnostic log files
 * </pre>
 *
 * <p>Thread safety: immutable except for the {@link #format} and for {@link #close}, which is
 * called once.
 */
public final class NodeDirectory implements AutoCloseable {
  private static final String IDENTITY = "IDENTITY";
  private static final String LOCK = "LOCK";
  private static final String PID = "pid";
  private static final String RECOVERY = "recovery";
  private static final String NATIVE = "native";
  private static final List<String> STORES = List.of("strong", "eventual", "raft");

  /** Entries that are not data, and may exist in a new directory. */
  private static final Set<String> NON_DATA_ENTRIES =
      Set.of(LOCK, PID, "logs", NATIVE, "lost+found", IDENTITY + ".tmp", PID + ".tmp");

  private final FileOps files;
  private final Path root;
  private final FileOps.Lock lock;
  private final Identity identity;
  private volatile int format;

  private NodeDirectory(FileOps files, Path root, FileOps.Lock lock, Identity identity) {
    this.files = files;
    this.root = root;
    this.lock = lock;
    this.identity = identity;
    this.format = identity.format();
  }

  /**
   * Opens and locks a data directory, initializing it if it is new.
   *
   * @param newIdentity called only for a new directory
   * @throws IdentityException if the node must not use the directory
   */
  public static NodeDirectory open(
      FileOps files,
      Path root,
      String clusterId,
      String nodeId,
      Supplier<Identity> newIdentity,
      long pid)
      throws IOException {
    files.createDirectories(root);
    FileOps.Lock lock = lock(files, root);
    try {
      Identity identity = identity(files, root, newIdentity);
      requireOwn(identity, root, clusterId, nodeId);
      createLayout(files, root);
      files.writeAtomically(root.resolve(PID), (pid + "\n").getBytes(UTF_8));
      return new NodeDirectory(files, root, lock, identity);
    } catch (IOException | RuntimeException e) {
      lock.close();
      throw e;
    }
  }

  /**
   * Checks that a node may use an existing directory, without locking or changing it.
   *
   * @return true if the node has used the directory before
   * @throws IdentityException if the node must not use the directory
   */
  public static boolean verify(FileOps files, Path root, String clusterId, String nodeId)
      throws IOException {
    if (files.read(root.resolve(IDENTITY)).isEmpty()) {
      requireNoData(files, root);
      return false;
    }
    requireOwn(identity(files, root), root, clusterId, nodeId);
    requireNoRecovery(files, root);
    return true;
  }

  public Identity identity() {
    return identity;
  }

  /**
   * Reads a directory's identity without locking the directory.
   *
   * @throws IdentityException if the path is not a data directory or its identity is corrupt
   */
  public static Identity identity(FileOps files, Path root) throws IOException {
    Path file = root.resolve(IDENTITY);
    byte[] bytes =
        files
            .read(file)
            .orElseThrow(() ->
                new IdentityException(
                    "The directory " + root + " is not a node's data directory."));
    return Identity.parse(bytes).orElseThrow(() -> corruptIdentity(file));
  }

  /** Replaces the identity, effective from the next start, and rules out a downgrade. */
  public void replaceIdentity(Identity next) throws IOException {
    DowngradeGuard.close(files, this);
    files.writeAtomically(root.resolve(IDENTITY), next.toBytes());
    format = next.format();
  }

  /** Returns the format with which the directory is durably marked. */
  public int format() {
    return format;
  }

  /** Marks the directory so that releases without the given format refuse to open it. */
  public void raiseFormat(int format) throws IOException {
    if (identity.format() < format) {
      replaceIdentity(
          new Identity(identity.clusterId(), identity.nodeId(), identity.incarnation(), format));
    }
  }

  /** Throws {@link IdentityException} if a disaster recovery was started and has not finished. */
  public void requireNoRecovery() throws IOException {
    requireNoRecovery(files, root);
  }

  private static void requireNoRecovery(FileOps files, Path root) throws IOException {
    if (files.read(root.resolve(RECOVERY)).isPresent()) {
      throw new IdentityException(
          "A recovery of %s was interrupted. Run kv admin recover again, or restore the copy of the directory that you made beforehand."
              .formatted(root));
    }
  }

  /** Returns the directory's path as it was given, absolute or relative. */
  public Path root() {
    return root;
  }

  public Path strong() {
    return root.resolve("strong");
  }

  public Path eventual() {
    return root.resolve("eventual");
  }

  public Path raft() {
    return root.resolve("raft");
  }

  /** Returns the staging directory for incoming shard snapshots. It need not exist. */
  public Path copies() {
    return root.resolve("copies");
  }

  /** Returns the directory for the files of unfinished restores. It need not exist. */
  public Path loads() {
    return root.resolve("loads");
  }

  /** Returns the staging file for an incoming metadata snapshot. It need not exist. */
  public Path metadataCopy() {
    return root.resolve("metadata-copy");
  }

  /** Returns the directory for backup checkpoints. It need not exist. */
  public Path checkpoints() {
    return root.resolve("checkpoints");
  }

  /** Returns the file that exists while a disaster recovery is in progress. */
  public Path recovery() {
    return root.resolve(RECOVERY);
  }

  /** Returns the file that lists the disks that were declared lost. It need not exist. */
  public Path fence() {
    return root.resolve("fence");
  }

  /** Returns the file that records whether a downgrade to release 1 is possible. May not exist. */
  public Path downgradeMarker() {
    return root.resolve("way-back");
  }

  public Path logs() {
    return root.resolve("logs");
  }

  /** Returns the cache of native libraries in a node's directory. It need not exist. */
  public static Path nativeLibraries(Path root) {
    return root.resolve(NATIVE);
  }

  /** Deletes the PID file and releases the lock. */
  @Override
  public void close() throws IOException {
    try {
      files.delete(root.resolve(PID));
    } finally {
      lock.close();
    }
  }

  private static FileOps.Lock lock(FileOps files, Path root) throws IOException {
    Optional<FileOps.Lock> lock = files.lock(root.resolve(LOCK));
    if (lock.isEmpty()) {
      String pid =
          files
              .read(root.resolve(PID))
              .map(bytes -> "process " + new String(bytes, UTF_8).strip())
              .orElse("another process");
      throw new IdentityException(
          "The directory %s is in use by %s. Stop that one, or give this node a directory of its own."
              .formatted(root, pid));
    }
    return lock.get();
  }

  private static Identity identity(FileOps files, Path root, Supplier<Identity> newIdentity)
      throws IOException {
    Path file = root.resolve(IDENTITY);
    Optional<byte[]> bytes = files.read(file);
    if (bytes.isPresent()) {
      return Identity.parse(bytes.get()).orElseThrow(() -> corruptIdentity(file));
    }
    requireNoData(files, root);
    Identity created = newIdentity.get();
    files.writeAtomically(file, created.toBytes());
    return created;
  }

  private static void requireNoData(FileOps files, Path root) throws IOException {
    List<String> data =
        files.list(root).stream()
            .filter(name -> !NON_DATA_ENTRIES.contains(name))
            .sorted()
            .toList();
    if (!data.isEmpty()) {
      throw IdentityException.wrongDirectory(
          "The directory %s has no %s file, but it has data (%s)."
                  .formatted(root, IDENTITY, String.join(", ", data))
              + " Give the node an empty directory; or, if this was a node's directory, restore its"
              + " IDENTITY file.");
    }
  }

  private static void requireOwn(Identity found, Path root, String clusterId, String nodeId) {
    if (found.format() < Identity.FORMAT || found.format() > Identity.FORMAT_MAX) {
      throw IdentityException.wrongDirectory(
          "The directory %s has format %d; this program knows formats up to %d. Start the program that"
                  .formatted(root, found.format(), Identity.FORMAT_MAX)
              + " wrote it, or give the node an empty directory.");
    }
    requireSame("cluster", found.clusterId(), clusterId, "cluster-id", root);
    requireSame("node", found.nodeId(), nodeId, "node-id", root);
  }

  private static void requireSame(
      String what, String found, String configured, String setting, Path root) {
    if (!found.equals(configured)) {
      // Not wrongDirectory: release 2 documents exit code 1 for this message.
      throw new IdentityException(
          "The directory %s belongs to %s %s, but %s is %s. Correct %s, or give the node its own"
                  .formatted(root, what, found, setting, configured, setting)
              + " directory.");
    }
  }

  private static IdentityException corruptIdentity(Path file) {
    return new IdentityException(
        "The file %s is corrupt: its checksum does not match. Restore it from a copy; without one, the"
                .formatted(file)
            + " node must come back with an empty directory (kv admin node rejoin).");
  }

  private static void createLayout(FileOps files, Path root) throws IOException {
    for (String store : STORES) {
      files.createDirectories(root.resolve(store));
    }
    files.createDirectories(root.resolve("logs"));
  }
}
