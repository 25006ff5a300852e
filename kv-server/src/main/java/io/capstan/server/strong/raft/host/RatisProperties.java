package io.capstan.server.strong.raft.host;

import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.raft.CampaignPolicy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * The mapping of Capstan's settings to Ratis properties, including values that are fixed for safety
 * or to work around known bugs. Comments about Ratis describe version 3.3.0.
 */
final class RatisProperties {
  private static final int BUFFER_SLACK_BYTES = 64 << 10;

  private RatisProperties() {}

  static RaftProperties of(RaftSettings settings, Path storage) {
    RaftProperties properties = new RaftProperties();
    // With a single storage directory, Ratis recreates a group, losing its vote, if it runs out of
    // file descriptors while listing the directory. With two it fails instead. The second one never
    // exists.
    RaftServerConfigKeys.setStorageDir(
        properties, List.of(storage.toFile(), storage.resolve("none").toFile()));
    network(properties, settings);
    elections(properties, settings.elections());
    log(properties, settings.log());
    appender(properties, settings.log());
    reads(properties);
    snapshots(properties);
    bounds(properties);
    return properties;
  }

  private static void network(RaftProperties properties, RaftSettings settings) {
    RaftConfigKeys.Rpc.setType(properties, new RatisRpc.Type());
    RaftServerConfigKeys.Rpc.setRequestTimeout(properties, duration(settings.requestTimeout()));
    // By default, Ratis closes the server after a process pause of one minute.
    RaftServerConfigKeys.setCloseThreshold(properties, duration(settings.pauseMax()));
  }

  private static void elections(RaftProperties properties, RaftSettings.Elections timeouts) {
    // The election timeout is random between the bounds; the heartbeat interval is half the lower.
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, duration(timeouts.min()));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, duration(timeouts.max()));
    // ElectionTimer starts the first election. See RatisInternals.awaitAllVotes for these two.
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
        properties, duration(CampaignPolicy.VOTE_TIMEOUT_MAX));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
        properties, duration(CampaignPolicy.VOTE_TIMEOUT_MAX));
    // Pre-vote keeps a returning replica from raising the term and deposing a healthy leader.
    RaftServerConfigKeys.LeaderElection.setPreVote(properties, true);
    // The addition of a voter fails when the new replica is silent for this long, and is retried.
    // A snapshot transfer continues across retries, so a short timeout costs nothing.
    RaftServerConfigKeys.setStagingTimeout(properties, duration(timeouts.max().multipliedBy(5)));
    // A leader that can send but not receive steps down, and its vote requests would then disrupt
    // the others, so it waits out their longest election delay. ElectionTimer ends the wait as soon
    // as a majority answers the former leader. A leader also steps down after a JVM pause
    // longer than this (handleJvmPause in Ratis). Safety does not depend on that: there are no
    // leader leases, and STRONG reads confirm leadership.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        properties, duration(timeouts.max().multipliedBy(2)));
  }

  private static void log(RaftProperties properties, RaftSettings.Log limits) {
    // A new term also starts a new segment.
    RaftServerConfigKeys.Log.setSegmentSizeMax(properties, bytes(limits.segmentBytesMax()));
    RaftServerConfigKeys.Log.setPreallocatedSize(properties, bytes(limits.preallocatedBytes()));
    // Cache limits for closed segments; beyond them, entries for a slow follower are read from
    // disk. The open segment is always in memory.
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, limits.cachedSegmentsMax());
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, bytes(limits.cachedBytesMax()));
    // A direct buffer per group, which must fit the largest entry plus 8 bytes.
    RaftServerConfigKeys.Log.setWriteBufferSize(
        properties, bytes(limits.entryBytesMax() + BUFFER_SLACK_BYTES));
    // Queued entries are written together and share one sync, up to this many.
    RaftServerConfigKeys.Log.setForceSyncNum(properties, 512);
    // Logging an entry per commit to persist the commit index would double the replication rounds.
    // After a restart, the leader supplies the commit index.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    // Fail at startup. The alternative only warns and drops everything after a corrupt entry.
    RaftServerConfigKeys.Log.setCorruptionPolicy(
        properties, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
    // Both options report entries as durable too early: async flush does so for entries written
    // during a sync, even a failed one, and unsafe flush for all entries.
    RaftServerConfigKeys.Log.setAsyncFlushEnabled(properties, false);
    RaftServerConfigKeys.Log.setUnsafeFlushEnabled(properties, false);
    // If enabled, an append could return before its entries are in the log (elections.md R3).
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
  }

  private static void appender(RaftProperties properties, RaftSettings.Log limits) {
    // Limits the size of an entry. A log with a larger entry fails to open.
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, bytes(limits.entryBytesMax()));
    // Ratis then only notifies the follower's state machine instead of sending snapshot files.
    RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(properties, false);
  }

  /** Disables Ratis's linearizable reads, which can serve stale state on a deposed leader. */
  private static void reads(RaftProperties properties) {
    RaftServerConfigKeys.Read.setOption(properties, RaftServerConfigKeys.Read.Option.DEFAULT);
    RaftServerConfigKeys.Read.setLeaderLeaseEnabled(properties, false);
  }

  /** Disables Ratis's snapshots. Rows are flushed for all groups at once, then logs are purged. */
  private static void snapshots(RaftProperties properties) {
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, false);
    RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, false);
    // Purges are rare. They always keep the last entry, whose term is needed for voting.
    RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
    RaftServerConfigKeys.Log.setPurgePreservationLogNum(properties, 1);
  }

  private static void bounds(RaftProperties properties) {
    // Ratis adds every applied entry to a cache that only its own clients read.
    RaftServerConfigKeys.RetryCache.setExpiryTime(properties, TimeDuration.ZERO);
    // Per-group pools. A bounded cached pool would use only one thread, because it grows only when
    // its queue is full and the queue is unbounded.
    RaftServerConfigKeys.ThreadPool.setClientCached(properties, false);
    RaftServerConfigKeys.ThreadPool.setClientSize(properties, 4);
    // ReplyExecutor leaves little work to this pool. Its thread ends when idle.
    RaftServerConfigKeys.ThreadPool.setServerCached(properties, true);
    RaftServerConfigKeys.ThreadPool.setServerSize(properties, 1);
  }

  private static SizeInBytes bytes(int bytes) {
    return SizeInBytes.valueOf(bytes);
  }

  private static TimeDuration duration(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }
}
