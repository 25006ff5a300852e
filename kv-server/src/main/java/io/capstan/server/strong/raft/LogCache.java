package io.capstan.server.strong.raft;

import static io.capstan.server.strong.raft.RatisMember.CACHE;
import static io.capstan.server.strong.raft.RatisMember.CLOSED_SEGMENTS;
import static io.capstan.server.strong.raft.RatisMember.EVICTABLE_INDEX;
import static io.capstan.server.strong.raft.RatisMember.EVICT_SEGMENT;
import static io.capstan.server.strong.raft.RatisMember.LOG_SEGMENT_SIZE;
import static io.capstan.server.strong.raft.RatisMember.LOG_WRITER;
import static io.capstan.server.strong.raft.RatisMember.OPEN_SEGMENT;
import static io.capstan.server.strong.raft.RatisMember.SEGMENT_CACHED_BYTES;
import static io.capstan.server.strong.raft.RatisMember.SEGMENT_END;
import static io.capstan.server.strong.raft.RatisMember.SEGMENT_ENTRIES;
import static io.capstan.server.strong.raft.RatisMember.SEGMENT_FILE_BYTES;
import static io.capstan.server.strong.raft.RatisMember.SEGMENT_LIST;
import static io.capstan.server.strong.raft.RatisMember.SEGMENT_START;
import static io.capstan.server.strong.raft.RatisMember.WRITER_SEGMENT_SIZE;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.server.raftlog.RaftLogIndex;
import org.apache.ratis.util.AutoCloseableLock;
import org.jspecify.annotations.Nullable;

/**
 * The entries of one Raft log that Ratis keeps on the heap. Ratis fixes its limits when a group
 * opens, and always caches the open segment, so this class evicts closed segments and adjusts the
 * segment size. Not thread-safe.
 */
public final class LogCache {
  /** An estimate of the heap that a parsed and indexed entry takes beyond its serialized size. */
  private static final int ENTRY_OVERHEAD_BYTES = 600;

  /** The smallest segment size. Each new segment costs a sync. */
  private static final int SEGMENT_BYTES_MIN = 32 << 10;

  private final RaftGroup group;
  private final RaftLogBase log;
  private final Object cache;
  private final Object worker;
  private long previouslyApplied = -1;

  public LogCache(RaftGroup group) {
    this.group = group;
    this.log = (RaftLogBase) group.division().getRaftLog();
    this.cache = CACHE.get(log);
    this.worker = LOG_WRITER.get(log);
  }

  /** Divides a budget between the open segment and the one that a lagging follower reads. */
  public void trim(long heapBytes, long segmentBytesMax) {
    try (AutoCloseableLock unused = log.writeLock()) {
      long size = Math.min(segmentBytesMax, Math.max(SEGMENT_BYTES_MIN, fileBytes(heapBytes / 2)));
      LOG_SEGMENT_SIZE.set(log, size);
      WRITER_SEGMENT_SIZE.set(worker, size); // limits only the preallocation
      evict();
    }
  }

  /** Returns the file size of entries like the latest ones that fill the given heap. */
  private long fileBytes(long heapBytes) {
    Object open = openSegment();
    if (open == null) {
      return heapBytes;
    }
    long bytes = number(open, SEGMENT_FILE_BYTES);
    return heapBytes * bytes / (bytes + ENTRY_OVERHEAD_BYTES * number(open, SEGMENT_ENTRIES));
  }

  /**
   * Evicts the segments whose files are final. Entries applied since the last call stay, because
   * the event loop may still have to send them to a spare follower. A follower also evicts the
   * segments that it has not begun to apply.
   */
  private void evict() {
    long evictable = ((RaftLogIndex) EVICTABLE_INDEX.get(worker)).get();
    long onDisk = Math.min(evictable, group.durableIndex() - 1);
    long last = Math.min(onDisk, previouslyApplied);
    previouslyApplied = group.applied().index();
    long[] wanted =
        Objects.requireNonNullElse(
            group.division().getInfo().getFollowerNextIndices(), new long[0]);
    for (Object segment : closedSegments()) {
      if (number(segment, SEGMENT_CACHED_BYTES) > 0) {
        long start = number(segment, SEGMENT_START);
        long end = number(segment, SEGMENT_END);
        boolean isBacklog = wanted.length == 0 && start > previouslyApplied + 1 && end <= onDisk;
        if ((end <= last || isBacklog)
            && Arrays.stream(wanted).noneMatch(next -> start <= next && next <= end)) {
          EVICT_SEGMENT.call(segment);
        }
      }
    }
  }

  /** Returns the serialized size of the cached entries. */
  long bytes() {
    return Stream.concat(closedSegments().stream(), Stream.ofNullable(openSegment()))
        .mapToLong(segment -> number(segment, SEGMENT_CACHED_BYTES))
        .sum();
  }

  private @Nullable Object openSegment() {
    return OPEN_SEGMENT.call(cache);
  }

  private List<?> closedSegments() {
    return (List<?>) SEGMENT_LIST.get(CLOSED_SEGMENTS.get(cache));
  }

  private static long number(Object target, RatisMember getter) {
    return ((Number) Objects.requireNonNull(getter.call(target))).longValue();
  }
}
