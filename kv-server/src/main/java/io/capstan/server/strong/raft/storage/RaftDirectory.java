package io.capstan.server.strong.raft.storage;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.capstan.server.storage.SyncMark;
import io.capstan.server.storage.files.FileOps;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The directory where a node keeps its Raft logs: one subdirectory per group, named by the group's
 * UUID, which is (cluster fingerprint, lineage).
 */
public record RaftDirectory(Path root, long clusterFingerprint) {
  /** The directory suffix of a group that this node has left. */
  private static final String LEFT = ".left";

  /** The directory suffix of a group that awaits a recovery. Ratis ignores such a directory. */
  private static final String SEALED = ".sealed";

  /** The file that records the last log index at the time this node left the group. */
  private static final String ENDED = "ended";

  /** The file in which Ratis stores a group's term and vote. */
  private static final Path VOTES = Path.of("current", TermFile.NAME);

  public UUID groupId(long lineage) {
    return new UUID(clusterFingerprint, lineage);
  }

  /** Creates the root directory if necessary, and throws if it holds another cluster's group. */
  public void check() throws IOException {
    Files.createDirectories(root);
    for (UUID group : groups()) {
      if (group.getMostSignificantBits() != clusterFingerprint) {
        throw new IOException(
            "the Raft directory " + root + " has group " + group + " of another cluster");
      }
    }
  }

  /** Returns a log's disk usage, including preallocated space, or 0 if it does not exist. */
  public long logBytes(long lineage) {
    Sizes sizes = new Sizes();
    try {
      Files.walkFileTree(group(lineage), sizes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return sizes.bytes;
  }

  /** A visitor that sums file sizes, ignoring files that are deleted during the walk. */
  private static final class Sizes extends SimpleFileVisitor<Path> {
    private long bytes;

    @Override
    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
      bytes += attributes.isRegularFile() ? attributes.size() : 0;
      return FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult visitFileFailed(Path file, IOException gone) {
      return FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult postVisitDirectory(Path directory, @Nullable IOException gone) {
      return FileVisitResult.CONTINUE;
    }
  }

  /**
   * Deletes a group except for its term, vote and last log index. If the node rejoins the group, it
   * must not vote again in the same term (elections.md R4).
   */
  public void leave(long lineage) throws IOException {
    Path ended = group(lineage).resolve(ENDED);
    writeEnd(ended, Math.max(ended(ended), end(lineage)));
    Files.move(group(lineage), left(lineage)); // the commit point of the removal
    clean(lineage);
  }

  /** Atomically records the last index of a log. */
  private static void writeEnd(Path ended, long last) throws IOException {
    FileOps.system().writeAtomically(ended, Long.toString(last).getBytes(US_ASCII));
  }

  /** Returns the recorded index, -1 if there is none, or {@code Long.MAX_VALUE} if malformed. */
  private static long ended(Path ended) throws IOException {
    if (!Files.exists(ended)) {
      return -1;
    }
    try {
      return Long.parseLong(Files.readString(ended, US_ASCII));
    } catch (NumberFormatException unreadable) {
      return Long.MAX_VALUE;
    }
  }

  /** Returns the last index of a log, or {@code Long.MAX_VALUE} if that is unknown. */
  private long end(long lineage) {
    try {
      LogTail tail = LogSegments.in(log(lineage)).tail();
      return tail.mayHaveLost(tail.next()) ? Long.MAX_VALUE : tail.next() - 1;
    } catch (IOException unreadable) {
      return Long.MAX_VALUE;
    }
  }

  /**
   * Returns the last index of the log that this node deleted when it left the group: -1 if it never
   * did, and {@link Long#MAX_VALUE} if that index is unknown.
   */
  public long deletedLogEnd(long lineage) throws IOException {
    return ended(group(lineage).resolve(ENDED));
  }

  /** Returns true if this node has left the group and not rejoined it. */
  public boolean hasLeft(long lineage) {
    return Files.isDirectory(left(lineage));
  }

  /** Returns the lineages of the groups that this node has left. */
  public List<Long> left() throws IOException {
    return withSuffix(LEFT);
  }

  /** Durably prevents a closed or absent group from being opened (protocols/recovery.md R27). */
  public void seal(long lineage) throws IOException {
    if (Files.exists(unsealedPath(lineage))) {
      Files.move(unsealedPath(lineage), sealedPath(lineage));
    }
    Files.createDirectories(sealedPath(lineage));
    LogStart.force(root);
  }

  void unseal(long lineage) throws IOException {
    if (isSealed(lineage)) {
      Files.move(sealedPath(lineage), unsealedPath(lineage));
      LogStart.force(root);
    }
  }

  public boolean isSealed(long lineage) {
    return Files.isDirectory(sealedPath(lineage));
  }

  /** Returns the lineages of the sealed groups, which {@link #lineages} omits. */
  public List<Long> sealed() throws IOException {
    return withSuffix(SEALED);
  }

  private List<Long> withSuffix(String suffix) throws IOException {
    try (Stream<Path> children = Files.list(root)) {
      return children
          .map(child -> child.getFileName().toString())
          .filter(name -> name.endsWith(suffix))
          .map(name -> UUID.fromString(name.substring(0, name.length() - suffix.length())))
          .map(UUID::getLeastSignificantBits)
          .toList();
    }
  }

  /** Restores the directory of a group that this node had left, including its term and vote. */
  public void rejoin(long lineage) throws IOException {
    clean(lineage);
    Path ended = left(lineage).resolve(ENDED);
    if (!Files.exists(ended)) { // earlier releases did not record the index
      writeEnd(ended, Long.MAX_VALUE);
    }
    Files.move(left(lineage), group(lineage));
  }

  /** Deletes the records of all groups that this node has left. */
  void removeLeft() throws IOException {
    for (long lineage : left()) {
      try (Stream<Path> files = Files.walk(left(lineage))) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
  }

  /**
   * Throws if the log is shorter than peers know it to have been. Allows for a group that this node
   * left and rejoined, where peers may remember the deleted log, and for a loss that the log itself
   * reveals.
   *
   * @param knownIndex the highest index that other nodes know this node to have had
   */
  public void requireLatest(long lineage, long knownIndex) throws IOException {
    long last = LogSegments.in(log(lineage)).end().last().index();
    Path ended = group(lineage).resolve(ENDED);
    long before = ended(ended);
    if (before == Long.MAX_VALUE && knownIndex >= 0 && last >= knownIndex) {
      Files.delete(ended); // the new log has caught up
    }
    if (last < knownIndex
        && knownIndex > before
        && !LogSegments.in(log(lineage)).tail().mayHaveLost(knownIndex)) {
      throw new IOException(
          "the log in %s ends at entry %d, but other nodes know that this node had entry %d. This directory is an outdated copy: restore the latest one, or let the node rejoin with an empty one; see 'A node is lost' in docs/operations/recovery.md"
              .formatted(group(lineage), last, knownIndex));
    }
  }

  /**
   * Deletes the remaining files of a group that was left, except its vote and last index. Completes
   * a removal that was interrupted by a crash.
   */
  public void clean(long lineage) throws IOException {
    Path votes = left(lineage).resolve(VOTES);
    Path kept = Files.exists(votes) ? votes : left(lineage);
    try (Stream<Path> files = Files.walk(left(lineage))) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        if (!kept.startsWith(file) && !file.endsWith(ENDED)) {
          Files.delete(file);
        }
      }
    }
  }

  private Path group(long lineage) {
    return isSealed(lineage) ? sealedPath(lineage) : unsealedPath(lineage);
  }

  private Path sealedPath(long lineage) {
    return root.resolve(groupId(lineage) + SEALED);
  }

  private Path unsealedPath(long lineage) {
    return root.resolve(groupId(lineage).toString());
  }

  private Path left(long lineage) {
    return root.resolve(groupId(lineage) + LEFT);
  }

  /** Creates a group's directory and initial term, unless they exist (see RatisProperties). */
  public void create(long lineage) throws IOException {
    FileOps files = FileOps.system();
    files.createDirectories(log(lineage));
    // On a full disk, Ratis would create an empty file that it can never read.
    if (files.list(log(lineage)).stream().allMatch(name -> name.endsWith(".tmp"))) {
      SyncMark.write(log(lineage), 0);
      TermFile.beginTerm(log(lineage), 0);
    }
  }

  /** Returns the lineages of the groups on disk. */
  public List<Long> lineages() throws IOException {
    return groups().stream().map(UUID::getLeastSignificantBits).toList();
  }

  /** Returns the directory of a group's log segments, which need not exist. */
  public Path log(long lineage) {
    return group(lineage).resolve("current");
  }

  private List<UUID> groups() throws IOException {
    List<UUID> found = new ArrayList<>();
    try (Stream<Path> children = Files.list(root)) {
      children.forEach(child -> uuid(child).ifPresent(found::add));
    }
    return found;
  }

  private static Optional<UUID> uuid(Path child) {
    try {
      return Files.isDirectory(child)
          ? Optional.of(UUID.fromString(child.getFileName().toString()))
          : Optional.empty();
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
