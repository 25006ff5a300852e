package io.capstan.server.config;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Settings for the Raft groups of STRONG shards. They should be the same on all nodes of a cluster.
 *
 * @param electionTimeoutMin lower bound of the randomized election timeout
 * @param electionTimeoutMax upper bound of the randomized election timeout
 * @param firstElectionTimeoutMin the lower bound until a newly started group has a leader
 * @param firstElectionTimeoutMax the upper bound until a newly started group has a leader
 * @param batchOperations maximum operations in one log entry
 * @param batchBytes maximum size of a log entry, unless a single operation is larger
 * @param spareFollowerDelay how long entries may be held back from a follower outside the fastest
 *     majority
 * @param readMode how STRONG reads are made linearizable
 * @param logFlushBytes the volume of log entries after which rows are flushed to disk
 * @param logBytesMax maximum log size retained for lagging replicas
 * @param checkInterval interval between consistency checks of a shard's replicas
 */
public record RaftConfig(
    Duration electionTimeoutMin,
    Duration electionTimeoutMax,
    Duration firstElectionTimeoutMin,
    Duration firstElectionTimeoutMax,
    int batchOperations,
    int batchBytes,
    Duration spareFollowerDelay,
    ReadMode readMode,
    Optional<Long> logFlushBytes,
    Optional<Long> logBytesMax,
    Duration checkInterval) {

  /** The method by which a STRONG read confirms that no newer write has been acknowledged. */
  public enum ReadMode {
    /** A majority confirms the leader's term (reads.md R1). Needs no log entry, flush or clock. */
    TERM_CHECK,
    /** The read waits for the next log entry to be applied (reads.md R2). */
    BARRIER
  }

  static final Setting<Duration> ELECTION_TIMEOUT_MIN =
      Setting.of(
          "raft-election-timeout-min",
          ValueTypes.duration("50ms", "1min"),
          "1s",
          "shortest time without a message from the leader after which a follower"
              + " starts an election. If the leader's process is gone, the election starts at"
              + " once",
          "above the pauses of a busy machine; heartbeats are sent at half this interval and cost CPU");

  static final Setting<Duration> ELECTION_TIMEOUT_MAX =
      Setting.of(
          "raft-election-timeout-max",
          ValueTypes.duration("100ms", "2min"),
          "2s",
          "longest time without a message from the leader after which a follower starts"
              + " an election",
          "far enough above the minimum that two followers rarely start elections at once");

  static final Setting<Duration> FIRST_ELECTION_TIMEOUT_MIN =
      Setting.of(
          "raft-first-election-timeout-min",
          ValueTypes.duration("50ms", "1min"),
          "300ms",
          "replaces raft-election-timeout-min until the group has elected its first leader",
          "a group that has just started has no leader to disrupt");

  static final Setting<Duration> FIRST_ELECTION_TIMEOUT_MAX =
      Setting.of(
          "raft-first-election-timeout-max",
          ValueTypes.duration("100ms", "2min"),
          "600ms",
          "replaces raft-election-timeout-max until the group has elected its first leader",
          "a group that has just started has no leader to disrupt");

  static final Setting<Integer> BATCH_OPERATIONS =
      Setting.of(
          "raft-batch-operations",
          ValueTypes.integer(1, 1_024),
          "512",
          "maximum number of operations in one log entry",
          "an entry costs as much as about 40 operations; larger batches would only add latency");

  static final Setting<Long> BATCH_BYTES =
      Setting.of(
          "raft-batch-bytes",
          ValueTypes.bytes("1KiB", "1MiB"),
          "512KiB",
          "maximum size of one log entry, unless a single operation is larger",
          "a tenth of the largest entry that the Raft log accepts");

  static final Setting<Duration> SPARE_FOLLOWER_DELAY =
      Setting.of(
          "raft-spare-follower-delay",
          ValueTypes.duration("0ms", "250ms"),
          "50ms",
          "how long a leader may delay entries for a follower that is not needed to"
              + " commit them, in order to send several at once. This applies only to a"
              + " follower that is outside the fastest majority and serves no reads. 0ms sends"
              + " every entry to all followers at once",
          "saves that follower a message and a sync per entry; commits still need a majority");
  static final Setting<ReadMode> READ_MODE =
      Setting.of(
          "raft-read-mode",
          ValueTypes.oneOf(ReadMode.class),
          "term-check",
          "how reads at level STRONG are made linearizable. With term-check, the leader"
              + " asks a majority to confirm that it is still the leader. With barrier, each"
              + " read goes through the Raft log",
          "a round of messages is cheaper than a log entry");

  static final Setting<Optional<Long>> LOG_FLUSH_BYTES =
      Setting.of(
          "raft-log-flush-bytes",
          ValueTypes.orAuto(ValueTypes.bytes("16KiB", "1GiB")),
          "auto",
          "how many bytes of log entries may be applied before their rows are flushed"
              + " to disk. The Raft log can be truncated only up to the last flush",
          "auto is twice storage-memtable, and at least 16MiB, so that a full memtable"
              + " usually causes the flush first. A node replays up to this much after a crash");

  static final Setting<Optional<Long>> LOG_BYTES_MAX =
      Setting.of(
          "raft-log-bytes-max",
          ValueTypes.orAuto(ValueTypes.bytes("16KiB", "64GiB")),
          "auto",
          "maximum size of a Raft group's log that is retained for lagging replicas",
          "with auto, all groups share a tenth of the disk, from 256MiB to 16GiB. A"
              + " replica that has missed more gets a snapshot instead");

  static final Setting<Duration> CHECK_INTERVAL =
      Setting.of(
          "raft-check-interval",
          ValueTypes.duration("1s", "8760h"),
          "24h",
          "how often the replicas of a STRONG shard are compared with each other",
          "each comparison reads all rows; a replica that differs is replaced with a snapshot");

  private static final String TOO_NARROW = "election timeouts are chosen at random from this range";

  static final Section SECTION =
      new Section(
          "Raft",
          List.of(
              ELECTION_TIMEOUT_MIN,
              ELECTION_TIMEOUT_MAX,
              FIRST_ELECTION_TIMEOUT_MIN,
              FIRST_ELECTION_TIMEOUT_MAX,
              BATCH_OPERATIONS,
              BATCH_BYTES,
              SPARE_FOLLOWER_DELAY,
              READ_MODE,
              LOG_FLUSH_BYTES,
              LOG_BYTES_MAX,
              CHECK_INTERVAL),
          List.of(
              new Relation<>(ELECTION_TIMEOUT_MIN, ELECTION_TIMEOUT_MAX, TOO_NARROW),
              new Relation<>(FIRST_ELECTION_TIMEOUT_MIN, FIRST_ELECTION_TIMEOUT_MAX, TOO_NARROW)));

  static RaftConfig of(Values values) {
    return new RaftConfig(
        values.get(ELECTION_TIMEOUT_MIN),
        values.get(ELECTION_TIMEOUT_MAX),
        values.get(FIRST_ELECTION_TIMEOUT_MIN),
        values.get(FIRST_ELECTION_TIMEOUT_MAX),
        values.get(BATCH_OPERATIONS),
        Math.toIntExact(values.get(BATCH_BYTES)),
        values.get(SPARE_FOLLOWER_DELAY),
        values.get(READ_MODE),
        values.get(LOG_FLUSH_BYTES),
        values.get(LOG_BYTES_MAX),
        values.get(CHECK_INTERVAL));
  }
}
