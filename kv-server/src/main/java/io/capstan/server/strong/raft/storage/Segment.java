package io.capstan.server.strong.raft.storage;

import io.capstan.server.strong.log.LogSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.jspecify.annotations.Nullable;

/**
 * A segment file of a Raft log.
 *
 * @param start the first index
 * @param end the last index according to the file name, or -1 for the open segment
 */
record Segment(LogSegmentPath file, long start, long end) {
  boolean isOpen() {
    return end < 0;
  }

  Path path() {
    return file.getPath();
  }

  String name() {
    return String.valueOf(path().getFileName());
  }

  /** Returns the size of a closed segment, with 0 bytes if the file was just deleted. */
  LogSize size() {
    return new LogSize(path().toFile().length(), end - start + 1);
  }

  /** Returns a log directory's segments in index order, or none if it does not exist. */
  static List<Segment> in(Path directory) throws IOException {
    return in(directory, file -> !isOpen(file) || file.toFile().length() > 0);
  }

  /** Returns the closed segments in index order. Safe while Ratis is writing the log. */
  static List<Segment> closedIn(Path directory) throws IOException {
    return in(directory, file -> !isOpen(file));
  }

  private static boolean isOpen(Path file) {
    return String.valueOf(file.getFileName()).startsWith("log_inprogress_");
  }

  /** {@code wanted} must reject an empty open segment, which Ratis's name matcher would delete. */
  private static List<Segment> in(Path directory, Predicate<Path> wanted) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(wanted)
          .map(Segment::of)
          .filter(Objects::nonNull)
          .sorted(Comparator.comparingLong(Segment::start))
          .toList();
    }
  }

  private static @Nullable Segment of(Path file) {
    LogSegmentPath segment = LogSegmentPath.matchLogSegment(file);
    if (segment == null) {
      return null;
    }
    // Parse "log_START-END" or "log_inprogress_START": Ratis does not expose the indexes.
    String[] parts = String.valueOf(file.getFileName()).split("[_-]", -1);
    return parts[1].equals("inprogress")
        ? new Segment(segment, Long.parseLong(parts[2]), -1)
        : new Segment(segment, Long.parseLong(parts[1]), Long.parseLong(parts[2]));
  }
}
