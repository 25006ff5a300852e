package io.capstan.server.strong.log;

import java.time.Duration;

/**
 * Settings for a node's Raft groups. All peers of a group should use the same values.
 *
 * @param listenHost the local address to listen on; if empty, the host of the node's Raft address
 * @param requestTimeout the timeout of one RPC between peers
 * @param spareDelay the interval between batches for a follower that no majority or reader needs
 * @param waitersMax the maximum number of requests per group that wait for an index to be applied
 * @param pauseMax the longest process pause before Ratis closes its server
 * @param shard the batching and queueing settings of shards
 */
public record RaftSettings(
    String listenHost,
    Elections elections,
    Duration requestTimeout,
    Duration spareDelay,
    Log log,
    int waitersMax,
    Duration pauseMax,
    ShardSettings shard) {
  /**
   * An effectively unlimited pause. A process that was suspended overnight resumes as a follower,
   * or as a leader that steps down. This is safe because there are no leader leases and reads
   * confirm leadership.
   */
  public static final Duration ANY_PAUSE = Duration.ofDays(36_500);

  private static final int MIB = 1 << 20;

  public RaftSettings {
    if (waitersMax < 1) {
      throw new IllegalArgumentException("waitersMax is " + waitersMax + ", below 1");
    }
  }

  /** Returns defaults that suit three to a few dozen groups per node. */
  public static RaftSettings defaults() {
    return new RaftSettings(
        "",
        Elections.defaults(),
        Duration.ofSeconds(3),
        Duration.ofMillis(50),
        Log.defaults(),
        16_384,
        ANY_PAUSE,
        ShardSettings.defaults());
  }

  /** Returns a copy that listens on a local address other than the advertised one. */
  public RaftSettings withListenHost(String host) {
    return new RaftSettings(
        host, elections, requestTimeout, spareDelay, log, waitersMax, pauseMax, shard);
  }

  public RaftSettings withElections(Elections other) {
    return new RaftSettings(
        listenHost, other, requestTimeout, spareDelay, log, waitersMax, pauseMax, shard);
  }

  public RaftSettings withSpareDelay(Duration delay) {
    return new RaftSettings(
        listenHost, elections, requestTimeout, delay, log, waitersMax, pauseMax, shard);
  }

  public RaftSettings withWaitersMax(int max) {
    return new RaftSettings(
        listenHost, elections, requestTimeout, spareDelay, log, max, pauseMax, shard);
  }

  public RaftSettings withPauseMax(Duration max) {
    return new RaftSettings(
        listenHost, elections, requestTimeout, spareDelay, log, waitersMax, max, shard);
  }

  public RaftSettings withLog(Log other) {
    return new RaftSettings(
        listenHost, elections, requestTimeout, spareDelay, other, waitersMax, pauseMax, shard);
  }

  public RaftSettings withShard(ShardSettings other) {
    return new RaftSettings(
        listenHost, elections, requestTimeout, spareDelay, log, waitersMax, pauseMax, other);
  }

  /**
   * The bounds of the randomized election timeout.
   *
   * @param min the lower bound, which is also twice the heartbeat interval
   * @param firstMin replaces {@code min} until the group has had its first leader
   * @param firstMax replaces {@code max} until the group has had its first leader
   */
  public record Elections(Duration min, Duration max, Duration firstMin, Duration firstMax) {
    public Elections {
      requireOrdered(min, max);
      requireOrdered(firstMin, firstMax);
    }

    /** Returns timeouts long enough to avoid spurious elections on a small, busy machine. */
    public static Elections defaults() {
      return new Elections(
          Duration.ofSeconds(1),
          Duration.ofSeconds(2),
          Duration.ofMillis(300),
          Duration.ofMillis(600));
    }

    private static void requireOrdered(Duration min, Duration max) {
      if (min.isZero() || min.isNegative() || max.compareTo(min) < 0) {
        throw new IllegalArgumentException("election timeout from " + min + " to " + max);
      }
    }
  }

  /**
   * Disk and memory limits for a group's log.
   *
   * @param entryBytesMax the maximum entry size; each group allocates a slightly larger direct
   *     buffer
   * @param preallocatedBytes the increment by which the open segment grows
   * @param cachedSegmentsMax the maximum number of closed segments cached per group
   * @param cachedBytesMax the maximum total size of the cached segments
   * @param replayed how much may be applied, over all logs, before the rows are flushed; this
   *     bounds log replay at startup
   * @param kept how much of a group's log is retained for lagging replicas; a replica that is
   *     further behind receives a snapshot
   * @param heapBytes the heap for all logs of a node: half for cached entries, and half for the
   *     index of retained entries
   */
  public record Log(
      int entryBytesMax,
      int preallocatedBytes,
      int cachedSegmentsMax,
      int cachedBytesMax,
      LogSize replayed,
      LogSize kept,
      long heapBytes,
      LogBudget budget) {
    private static final int HEAP_DIVISOR = 4;
    private static final int INDEX_BYTES_PER_ENTRY = 260;

    /** Creates limits with a budget of a quarter of the heap. */
    public Log(
        int entryBytesMax,
        int preallocatedBytes,
        int cachedSegmentsMax,
        int cachedBytesMax,
        LogSize replayed,
        LogSize kept) {
      this(
          entryBytesMax,
          preallocatedBytes,
          cachedSegmentsMax,
          cachedBytesMax,
          replayed,
          kept,
          Runtime.getRuntime().maxMemory() / HEAP_DIVISOR,
          LogBudget.NONE);
    }

    /** Returns the defaults, with which an entry can hold the largest batch (a 4 MiB frame). */
    public static Log defaults() {
      return new Log(
          5 * MIB,
          MIB,
          2,
          16 * MIB,
          new LogSize(16 * MIB, 50_000),
          new LogSize(256 * MIB, Long.MAX_VALUE));
    }

    /** Returns the heap for the cached entries of one of a node's groups. */
    public long cacheBytes(int groups) {
      return heapBytes / 2 / Math.max(1, groups);
    }

    /** Returns the number of retained entries, over all groups, that the heap can index. */
    public long indexedEntriesMax() {
      return heapBytes / 2 / INDEX_BYTES_PER_ENTRY;
    }

    public Log withBudget(LogBudget other) {
      return new Log(
          entryBytesMax,
          preallocatedBytes,
          cachedSegmentsMax,
          cachedBytesMax,
          replayed,
          kept,
          heapBytes,
          other);
    }

    /** Returns the largest size at which a segment is rolled. Only whole segments are purged. */
    public int segmentBytesMax() {
      return (int) Math.min(4 * MIB, replayed.bytes() / 4);
    }

    /** Returns a copy with different byte limits for {@code replayed} and {@code kept}. */
    public Log withBytes(long replayedMax, long keptMax) {
      return new Log(
          entryBytesMax,
          preallocatedBytes,
          cachedSegmentsMax,
          cachedBytesMax,
          new LogSize(replayedMax, replayed.entries()),
          new LogSize(keptMax, kept.entries()),
          heapBytes,
          budget);
    }
  }

  /**
   * The disk space that a node's groups share for the entries of lagging replicas.
   *
   * @param bytesAtStart the part that survives a restart, at which Ratis reads every segment
   * @param worthwhileBytes the size up to which a log is retained even if a snapshot is smaller
   */
  public record LogBudget(long bytes, long bytesAtStart, long worthwhileBytes) {
    /** Leaves only the limit per group. */
    public static final LogBudget NONE = new LogBudget(Long.MAX_VALUE, Long.MAX_VALUE, 0);
  }
}
