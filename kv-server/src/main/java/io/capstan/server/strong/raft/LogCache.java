package io.capstan.server.strong.raft;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.ratis.server.raftlog.RaftLogBase;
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
    this.cache = RatisInternals.get(log, "cache");
    this.worker = RatisInternals.get(log, "fileLogWorker");
  }

  /** Divides a budget between the open segment and the one that a lagging follower reads. */
  public void trim(long heapBytes, long segmentBytesMax) {
    try (AutoCloseableLock unused = log.writeLock()) {
      long size = Math.min(segmentBytesMax, Math.max(SEGMENT_BYTES_MIN, fileBytes(heapBytes / 2)));
      RatisInternals.set(log, "segmentMaxSize", size);
      RatisInternals.set(worker, "segmentMaxSize", size); // limits only the preallocation
      evict();
    }
  }

  /** Returns the file size of entries like the latest ones that fill the given heap. */
  private long fileBytes(long heapBytes) {
    Object open = openSegment();
    if (open == null) {
      return heapBytes;
    }
    long bytes = number(open, "getTotalFileSize");
    return heapBytes * bytes / (bytes + ENTRY_OVERHEAD_BYTES * number(open, "numOfEntries"));
  }

  /**
   * Evicts the segments whose files are final. Entries applied since the last call stay, because
   * the event loop may still have to send them to a spare follower. A follower also evicts the
   * segments that it has not begun to apply.
   */
  private void evict() {
    long onDisk = Math.min(number(worker, "getSafeCacheEvictIndex"), group.durableIndex() - 1);
    long last = Math.min(onDisk, previouslyApplied);
    previouslyApplied = group.applied().index();
    long[] wanted =
        Objects.requireNonNullElse(
            group.division().getInfo().getFollowerNextIndices(), new long[0]);
    for (Object segment : closedSegments()) {
      if (number(segment, "getTotalCacheSize") > 0) {
        long start = number(segment, "getStartIndex");
        long end = number(segment, "getEndIndex");
        boolean isBacklog = wanted.length == 0 && start > previouslyApplied + 1 && end <= onDisk;
        if ((end <= last || isBacklog)
            && Arrays.stream(wanted).noneMatch(next -> start <= next && next <= end)) {
          RatisInternals.call(segment, "evictCache", List.of());
        }
      }
    }
  }

  /** Returns the serialized size of the cached entries. */
  long bytes() {
    return Stream.concat(closedSegments().stream(), Stream.ofNullable(openSegment()))
        .mapToLong(segment -> number(segment, "getTotalCacheSize"))
        .sum();
  }

  private @Nullable Object openSegment() {
    return RatisInternals.call(cache, "getOpenSegment", List.of());
  }

  private List<?> closedSegments() {
    return (List<?>) RatisInternals.get(RatisInternals.get(cache, "closedSegments"), "segments");
  }

  private static long number(Object target, String getter) {
    return ((Number) Objects.requireNonNull(RatisInternals.call(target, getter, List.of())))
        .longValue();
  }
}
