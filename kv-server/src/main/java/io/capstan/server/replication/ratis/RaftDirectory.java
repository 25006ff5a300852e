package io.capstan.server.replication.ratis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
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
record RaftDirectory(Path root, long clusterFingerprint) {
  /** Behind the name of a group that this node has left. */
  private static final String LEFT = ".left";

  /** In the directory of a group that this node had left: the last entry of its log then. */
  private static final String ENDED = "ended";

  /** Where Ratis keeps the term and the vote of a group. */
  private static final Path VOTES = Path.of("current", "raft-meta");

  UUID groupId(long lineage) {
    return new UUID(clusterFingerprint, lineage);
  }

  /** Refuses another cluster's groups. */
  void check() throws IOException {
    Files.createDirectories(root);
    for (UUID group : groups()) {
      if (group.getMostSignificantBits() != clusterFingerprint) {
        throw new IOException(
            "the Raft directory " + root + " has group " + group + " of another cluster");
      }
    }
  }

  /** What a group's log occupies, preallocated space included; 0 for a group that is not there. */
  long logBytes(long lineage) {
    Sizes sizes = new Sizes();
    try {
      Files.walkFileTree(group(lineage), sizes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return sizes.bytes;
  }

  /** Adds up files. Log files come and go under the walk: one that has gone has no size. */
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
   * Removes a group, and keeps aside in which term this node voted for whom, and where its log
   * ended: it must not vote again in that term when it comes back to the group (protocols.md R4).
   */
  void leave(long lineage) throws IOException {
    Path ended = group(lineage).resolve(ENDED);
    noteEnd(ended, Math.max(ended(ended), end(lineage)));
    Files.move(group(lineage), left(lineage)); // from now on it is no group any more
    clean(lineage);
  }

  /** Notes where a log ended; a crash leaves the whole note, or the one before. */
  private static void noteEnd(Path ended, long last) throws IOException {
    Path written = ended.resolveSibling(ENDED + ".tmp");
    try (FileChannel file =
        FileChannel.open(
            written,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      file.write(ByteBuffer.wrap(Long.toString(last).getBytes(US_ASCII)));
      file.force(true);
    }
    Files.move(written, ended, StandardCopyOption.ATOMIC_MOVE);
  }

  /** What was noted: -1 for nothing, more than any log has when it cannot be read. */
  private static long ended(Path ended) throws IOException {
    if (!Files.exists(ended)) {
      return -1;
    }
    try {
      return Long.parseLong(Files.readString(ended, US_ASCII));
    } catch (NumberFormatException damaged) {
      return Long.MAX_VALUE;
    }
  }

  /** The last entry of a log; of one that cannot be read, more than any has. */
  private long end(long lineage) {
    try {
      return LogSegments.in(log(lineage)).end().last().index();
    } catch (IOException damaged) {
      return Long.MAX_VALUE;
    }
  }

  /**
   * Returns the last index of the log that this node deleted when it left the group: -1 if it never
   * did, and {@link Long#MAX_VALUE} if that index is unknown.
   */
  long deletedLogEnd(long lineage) throws IOException {
    return ended(group(lineage).resolve(ENDED));
  }

  /** Whether this node has left the group, and has not come back. */
  boolean hasLeft(long lineage) {
    return Files.isDirectory(left(lineage));
  }

  /** The groups that this node has left. */
  List<Long> left() throws IOException {
    try (Stream<Path> children = Files.list(root)) {
      return children
          .map(child -> child.getFileName().toString())
          .filter(name -> name.endsWith(LEFT))
          .map(name -> UUID.fromString(name.substring(0, name.length() - LEFT.length())))
          .map(UUID::getLeastSignificantBits)
          .toList();
    }
  }

  /** Makes room for a group that this node had left, with what it kept. */
  void comeBack(long lineage) throws IOException {
    clean(lineage);
    Path ended = left(lineage).resolve(ENDED);
    if (!Files.exists(ended)) { // an earlier release did not note it
      noteEnd(ended, Long.MAX_VALUE);
    }
    Files.move(left(lineage), group(lineage));
  }

  /** Forgets all groups that this node has left. */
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
   * Refuses a log that was longer. One of a group that this node had left begins anew, and others
   * may still know it by the log of before.
   *
   * @param had the last entry that other nodes know this one to have had
   */
  void requireLatest(long lineage, long had) throws IOException {
    long last = LogSegments.in(log(lineage)).end().last().index();
    Path ended = group(lineage).resolve(ENDED);
    long before = ended(ended);
    if (before == Long.MAX_VALUE && had >= 0 && last >= had) {
      Files.delete(ended); // it has caught up
    }
    if (last < had && had > before) {
      throw new IOException(
          "the log in %s ends at entry %d, and other nodes know that this one had entry %d. This directory is an older copy of itself: put back the latest one, or let the node rejoin with an empty one; see 'A node is lost' in docs/operations.md"
              .formatted(group(lineage), last, had));
    }
  }

  /** Removes the rest of what a group had; a crash may have kept that from happening. */
  void clean(long lineage) throws IOException {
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
    return root.resolve(groupId(lineage).toString());
  }

  private Path left(long lineage) {
    return root.resolve(groupId(lineage) + LEFT);
  }

  /** Makes room for a group; does nothing when it has some. Ratis fills it (RatisProperties). */
  void create(long lineage) throws IOException {
    Files.createDirectories(group(lineage));
  }

  /** The groups that are there. */
  List<Long> lineages() throws IOException {
    return groups().stream().map(UUID::getLeastSignificantBits).toList();
  }

  /** Where Ratis keeps the log of a group, which need not be there. */
  Path log(long lineage) {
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
