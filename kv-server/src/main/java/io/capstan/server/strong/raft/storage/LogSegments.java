package io.capstan.server.strong.raft.storage;

import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.SyncMark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.util.SizeInBytes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The segment files of one group's log, which are validated before Ratis opens them.
 *
 * <p>Ratis 3.3.0 assumes that anything before the applied position was purged after a snapshot. It
 * ignores a missing first segment, only warns about a truncated closed segment, and deletes a log
 * that ends before the applied position. Capstan purges only up to that position, so any other
 * missing entry is data loss, and the replica must not vote. Immutable.
 */
public final class LogSegments {
  public static final String ADVICE =
      "Do not repair or delete log files: restore them if possible, or else leave this node"
          + " stopped; see 'A node is lost' in docs/operations/recovery.md";

  private static final Logger LOG = LoggerFactory.getLogger(LogSegments.class);
  private static final SizeInBytes ENTRY_BYTES_MAX = SizeInBytes.valueOf(64 << 20);

  private final Path directory;
  private final List<Segment> segments;

  private LogSegments(Path directory, List<Segment> segments) {
    this.directory = directory;
    this.segments = segments;
  }

  /** Lists the segments in a group's directory, which need not exist. */
  public static LogSegments in(Path directory) throws IOException {
    return new LogSegments(directory, Segment.in(directory));
  }

  /**
   * Verifies that the log is contiguous from the applied entry (or the one after it) onward, and
   * that the applied entry's term matches. Reads the applied entry's segment and the last segment,
   * and repairs the log's end as {@link LogTail} decides.
   *
   * @param rowsDurable whether the rows would survive a crash at the applied position
   * @throws IOException with a message for the operator, if entries are missing, corrupt or
   *     mismatched
   */
  public void requireIntact(LogPosition applied, boolean rowsDurable) throws IOException {
    LogTail tail = tail(requireContiguous(applied));
    String defect = tail.defect(applied, rowsDurable);
    if (defect != null) {
      throw corrupt(defect);
    }
    tail.repair(applied);
    if (tail.next() <= applied.index()) {
      in(directory).resetTo(applied);
    }
  }

  /** Returns the log's tail, without changing a file. */
  LogTail tail() throws IOException {
    return tail(end().last().index() + 1);
  }

  private LogTail tail(long next) throws IOException {
    Segment last = segments.isEmpty() ? null : segments.get(segments.size() - 1);
    return LogTail.of(
        directory, last != null && last.isOpen() ? new SegmentTail(last.path()) : null, next);
  }

  /** Returns the index after the last valid entry. */
  private long requireContiguous(LogPosition applied) throws IOException {
    long next = Math.min(start(), applied.index() + 1);
    if (segments.isEmpty() && next < start()) {
      throw corrupt(
          "it starts after entry "
              + (start() - 1)
              + ", but the rows are at entry "
              + applied.index());
    }
    long term = applied.term();
    for (Segment segment : segments) {
      requireNoGap(next, segment.start());
      boolean last = segment.equals(segments.get(segments.size() - 1));
      boolean holds = segment.start() <= applied.index() && applied.index() <= segment.end();
      if (segment.isOpen() || last || holds) {
        List<Long> terms = terms(segment);
        next = segment.start() + terms.size();
        if (segment.start() <= applied.index() && applied.index() < next) {
          term = terms.get((int) (applied.index() - segment.start()));
        }
      } else {
        next = segment.end() + 1;
      }
      if (!segment.isOpen() && next != segment.end() + 1) {
        boolean mayBeTruncated = last && next > Math.max(segment.start(), applied.index());
        finishTruncation(segment, next, mayBeTruncated);
      }
    }
    if (term != applied.term()) {
      throw corrupt(
          "its entry %d has term %d, but the rows were applied up to that entry with term %d"
              .formatted(applied.index(), term, applied.term()));
    }
    return next;
  }

  /** Returns the first index of the log, or the next index if the log is empty. */
  private long start() throws IOException {
    return segments.isEmpty() ? LogStart.of(directory).read().index() + 1 : segments.get(0).start();
  }

  /** Returns the end of the log. */
  LogEnd end() throws IOException {
    for (int i = segments.size() - 1; i >= 0; i--) {
      LogEntryProto[] last = new LogEntryProto[2];
      read(
          segments.get(i),
          entry -> {
            last[0] = entry;
            last[1] = entry.hasStateMachineLogEntry() ? entry : last[1];
          });
      if (last[0] != null) {
        byte[] bytes =
            last[1] == null
                ? new byte[0]
                : last[1].getStateMachineLogEntry().getLogData().toByteArray();
        return new LogEnd(new LogPosition(last[0].getTerm(), last[0].getIndex()), bytes);
      }
    }
    return new LogEnd(LogStart.of(directory).read(), new byte[0]);
  }

  /** Returns true if the log can continue from a snapshot, because no entry after it was purged. */
  boolean canContinueFrom(LogPosition snapshot) throws IOException {
    return start() <= snapshot.index() + 1;
  }

  /**
   * Discards the log so that it continues from a snapshot whose last entry it does not contain
   * (Ongaro, "Consensus: bridging theory and practice", section 5.3). Entries that follow a
   * conflicting entry at that index were never committed.
   */
  void resetTo(LogPosition snapshot) throws IOException {
    SyncMark.write(directory, 0);
    LogStart.of(directory).write(snapshot);
    // Delete newest first, so that a crash leaves a prefix of the log.
    for (int i = segments.size() - 1; i >= 0; i--) {
      Files.delete(segments.get(i).path());
    }
    LogStart.force(directory);
  }

  /** Returns true if the log contains the entry, or the entry was the last one purged. */
  boolean has(LogPosition entry) throws IOException {
    if (!segments.isEmpty() && entry.index() == start() - 1) {
      return true; // purged entries are committed
    }
    for (Segment segment : segments) {
      if (segment.start() <= entry.index()
          && (segment.isOpen() || entry.index() <= segment.end())) {
        List<Long> terms = terms(segment);
        long nth = entry.index() - segment.start();
        return nth < terms.size() && terms.get((int) nth) == entry.term();
      }
    }
    return false;
  }

  /**
   * Completes a truncation that was interrupted by a crash. Ratis truncates the segment file first
   * and then renames it. Truncation never removes applied entries, and always affects the last
   * segment.
   */
  private void finishTruncation(Segment segment, long next, boolean truncationPossible)
      throws IOException {
    Path file = segment.path();
    if (!truncationPossible || !new SegmentTail(file).isWhole()) {
      throw corrupt("its segment " + segment.name() + " ends early, before entry " + next);
    }
    Path named = file.resolveSibling("log_" + segment.start() + "-" + (next - 1));
    Files.move(file, named, StandardCopyOption.ATOMIC_MOVE);
    LOG.warn(
        "Segment {} was truncated but not renamed before the last stop; renamed it to {}",
        file,
        named);
  }

  private void requireNoGap(long next, long start) throws IOException {
    if (next != start) {
      throw corrupt("the segment with entries " + next + " to " + (start - 1) + " is missing");
    }
  }

  /** Visits each entry after a position, in order. Only {@link #requireIntact} detects gaps. */
  void forEachAfter(LogPosition applied, Consumer<LogEntryProto> entries) throws IOException {
    for (Segment segment : segments) {
      if (segment.isOpen() || segment.end() > applied.index()) {
        read(
            segment,
            entry -> {
              if (entry.getIndex() > applied.index()) {
                entries.accept(entry);
              }
            });
      }
    }
  }

  /**
   * Visits the commands in a log that may be in use, without changing a file. Entries that are
   * unreadable, or are being written or purged, are skipped. An entry may be visited twice.
   */
  public static void search(Path directory, Consumer<ByteBuffer> commands) throws IOException {
    Set<Path> searched = new HashSet<>();
    // The second listing finds the open segment if it was closed and renamed during the first.
    for (int listing = 0; listing < 2; listing++) {
      for (Segment segment : Segment.in(directory)) {
        if (searched.add(segment.path())) {
          search(segment, commands);
        }
      }
    }
  }

  private static void search(Segment segment, Consumer<ByteBuffer> commands) {
    try {
      parse(
          segment,
          entry -> {
            if (entry.hasStateMachineLogEntry()) {
              commands.accept(entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
            }
          });
    } catch (IOException | IllegalStateException e) {
      LOG.info("Stopped searching segment {}: {}", segment.path(), e.toString());
    }
  }

  private List<Long> terms(Segment segment) throws IOException {
    List<Long> terms = new ArrayList<>();
    read(segment, entry -> terms.add(entry.getTerm()));
    return terms;
  }

  private void read(Segment segment, Consumer<LogEntryProto> entries) throws IOException {
    try {
      if (segment.isOpen()) {
        readOpen(segment, entries);
      } else {
        parse(segment, entries);
      }
    } catch (IOException | RuntimeException e) {
      throw new IOException(
          corrupt("its segment " + segment.name() + " cannot be read: " + e.getMessage())
              .getMessage(),
          e);
    }
  }

  /** Reads the entries before the tail, which only {@link #requireIntact} removes. */
  private void readOpen(Segment segment, Consumer<LogEntryProto> entries) throws IOException {
    SegmentTail file = new SegmentTail(segment.path());
    long next = file.forEach(segment.start(), entries);
    String defect = LogTail.of(directory, file, next).innerDefect(LogPosition.NOTHING);
    if (defect != null) {
      throw new IOException(defect);
    }
  }

  private static void parse(Segment segment, Consumer<LogEntryProto> entries) throws IOException {
    LogSegment.readSegmentFile(
        segment.path().toFile(),
        segment.file().getStartEnd(),
        ENTRY_BYTES_MAX,
        CorruptionPolicy.EXCEPTION,
        null,
        entries);
  }

  private IOException corrupt(String how) {
    return new IOException("the log in " + directory + " is corrupt: " + how + ". " + ADVICE);
  }
}
