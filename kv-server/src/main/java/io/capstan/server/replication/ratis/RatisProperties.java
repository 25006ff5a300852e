package io.capstan.server.replication.ratis;

import io.capstan.server.replication.RaftSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * Our settings in Ratis's words, with the ones that are not for tuning because safety, or a known
 * fault of Ratis 3.3.0, decides them. What a comment says of Ratis is what that version does.
 */
final class RatisProperties {
  private static final SizeInBytes MESSAGE_BYTES_MAX = SizeInBytes.valueOf(8 << 20);
  private static final int BUFFER_SLACK_BYTES = 64 << 10;

  private RatisProperties() {}

  static RaftProperties of(RaftSettings settings, Path storage, Endpoint listen) {
    RaftProperties properties = new RaftProperties();
    // With one directory alone, Ratis makes a group anew, vote and all, when it cannot list that
    // directory for lack of file descriptors. With two it refuses. The second one never exists.
    RaftServerConfigKeys.setStorageDir(
        properties, List.of(storage.toFile(), storage.resolve("none").toFile()));
    network(properties, settings, listen);
    elections(properties, settings.elections());
    log(properties, settings.log());
    appender(properties, settings.log());
    reads(properties);
    snapshots(properties);
    bounds(properties);
    return properties;
  }

  private static void network(RaftProperties properties, RaftSettings settings, Endpoint listen) {
    RaftConfigKeys.Rpc.setType(properties, new CommitRpc());
    GrpcConfigKeys.Server.setHost(properties, listen.host());
    GrpcConfigKeys.Server.setPort(properties, listen.port());
    // Of a message that comes in; has to be 1 MiB more than an appender's buffer.
    GrpcConfigKeys.setMessageSizeMax(properties, MESSAGE_BYTES_MAX);
    // What may be under way on a connection unread. A larger entry takes more round trips.
    GrpcConfigKeys.setFlowControlWindow(properties, SizeInBytes.valueOf(4 << 20));
    // A second connection to each peer: heartbeats do not queue behind data.
    GrpcConfigKeys.Server.setHeartbeatChannel(properties, true);
    // The deadline of a vote. An append that takes longer counts as an error, and is not sent again
    // by Ratis: CommitAppender does that.
    RaftServerConfigKeys.Rpc.setRequestTimeout(properties, duration(settings.requestTimeout()));
    // Ratis would close the server of a process that was stopped for a minute.
    RaftServerConfigKeys.setCloseThreshold(properties, duration(settings.pauseMax()));
  }

  private static void elections(RaftProperties properties, RaftSettings.Elections timeouts) {
    // A follower sleeps for a random time between the two, and stands if it heard nobody in that.
    // Heartbeats go after half of the shorter one.
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, duration(timeouts.min()));
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, duration(timeouts.max()));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, duration(timeouts.firstMin()));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, duration(timeouts.firstMax()));
    // Whoever comes back asks first, without a new term that would depose a working leader.
    RaftServerConfigKeys.LeaderElection.setPreVote(properties, true);
    // The addition of a voter fails when the new replica is silent for this long, and is retried.
    // A snapshot transfer continues across retries, so a short timeout costs nothing.
    RaftServerConfigKeys.setStagingTimeout(properties, duration(timeouts.max().multipliedBy(5)));
    // A leader that hears nobody, but is heard, steps down, and its requests for votes would hold
    // up the others: it leaves them the time that a follower needs at most to stand. The default of
    // 10 s leaves two of three nodes without a leader for that long. A leader whose JVM was paused
    // for longer than this steps down too (handleJvmPause in Ratis). Nothing depends on that: there
    // is no lease that a pause could outlive, and STRONG reads check the term.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        properties, duration(timeouts.max().multipliedBy(2)));
  }

  private static void log(RaftProperties properties, RaftSettings.Log limits) {
    // A new term begins a new segment, too.
    RaftServerConfigKeys.Log.setSegmentSizeMax(properties, bytes(limits.segmentBytesMax()));
    RaftServerConfigKeys.Log.setPreallocatedSize(properties, bytes(limits.preallocatedBytes()));
    // Of closed segments: what a slow follower has yet to get is read from disk beyond that. The
    // open one is always in memory.
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, limits.cachedSegmentsMax());
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, bytes(limits.cachedBytesMax()));
    // Direct memory of each group, into which an entry and 8 bytes have to fit.
    RaftServerConfigKeys.Log.setWriteBufferSize(
        properties, bytes(limits.entryBytesMax() + BUFFER_SLACK_BYTES));
    // Entries that wait are written together and synced once, at the latest after so many.
    RaftServerConfigKeys.Log.setForceSyncNum(properties, 512);
    // An entry per commit, to know the commit index after a restart, would double the rounds. The
    // leader tells it.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    // Refuse to start. The other choice drops all that follows a damaged entry, with a warning.
    RaftServerConfigKeys.Log.setCorruptionPolicy(
        properties, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
    // Both count entries as on disk that are not: the first what is written while a sync runs, also
    // one that fails, the second all.
    RaftServerConfigKeys.Log.setAsyncFlushEnabled(properties, false);
    RaftServerConfigKeys.Log.setUnsafeFlushEnabled(properties, false);
    // An append would return before its entries are in the log (protocols.md R3).
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
  }

  private static void appender(RaftProperties properties, RaftSettings.Log limits) {
    // Of the entries in one message, and of the largest entry that is read from disk: a log with a
    // larger one does not open.
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, bytes(limits.entryBytesMax()));
    // Between two messages to a follower.
    RaftServerConfigKeys.Log.Appender.setWaitTimeMin(properties, TimeDuration.ZERO);
    // Pauses after errors in a row, and how many of each: the default reaches a peer that returns
    // only after up to 5 s. There is no pause any more when the last of them has been, so that a
    // leader would spin: the last number is for ever.
    RaftServerConfigKeys.Log.Appender.setRetryPolicy(
        properties, "1ms,10, 100ms,50, 500ms,2000000000");
    // Off, Ratis tells a follower's state machine that it needs a snapshot; on, it sends files.
    RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(properties, false);
  }

  /** Reads never go through Ratis: its ReadIndex serves old state on a deposed leader. */
  private static void reads(RaftProperties properties) {
    RaftServerConfigKeys.Read.setOption(properties, RaftServerConfigKeys.Read.Option.DEFAULT);
    RaftServerConfigKeys.Read.setLeaderLeaseEnabled(properties, false);
  }

  /** Rows are written to the disk for all groups at once, and {@link LogPurge} follows. */
  private static void snapshots(RaftProperties properties) {
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, false);
    RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, false);
    // Purges are rare, and never take the last entry: its term decides about votes.
    RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
    RaftServerConfigKeys.Log.setPurgePreservationLogNum(properties, 1);
  }

  private static void bounds(RaftProperties properties) {
    // We keep our own request memory; Ratis's holds each entry's result for so long, however many.
    RaftServerConfigKeys.RetryCache.setExpiryTime(
        properties, TimeDuration.valueOf(10, TimeUnit.SECONDS));
    // Entries that a leader has yet to answer. WriteBatcher has one under way, the metadata few.
    RaftServerConfigKeys.Write.setElementLimit(properties, 64);
    RaftServerConfigKeys.Write.setByteLimit(properties, SizeInBytes.valueOf(32 << 20));
    // Of each group. A cached pool with a size has one thread: it begins with none and adds another
    // when its queue is full, which has no bound.
    RaftServerConfigKeys.ThreadPool.setClientCached(properties, false);
    RaftServerConfigKeys.ThreadPool.setClientSize(properties, 4);
    RaftServerConfigKeys.ThreadPool.setServerCached(properties, false);
    RaftServerConfigKeys.ThreadPool.setServerSize(properties, 4);
  }

  private static SizeInBytes bytes(int bytes) {
    return SizeInBytes.valueOf(bytes);
  }

  private static TimeDuration duration(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }
}
