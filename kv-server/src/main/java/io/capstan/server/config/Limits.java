package io.capstan.server.config;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * This node's queue and rate limits. A request that exceeds a queue limit is rejected with
 * OVERLOADED before it has any effect. The limits on keys, values and frames, which clients must
 * know, are fixed in {@link io.capstan.limits.Limits}.
 *
 * @param streamOperations maximum operations in flight per client stream
 * @param inFlightBytes maximum total request size of the node's operations in flight
 * @param latency the latency above which the node lowers its concurrency limit; zero disables this
 * @param shardQueueOperations maximum writes per shard waiting for a log entry
 * @param shardQueueBytes maximum total request size of those writes
 * @param shardReads maximum STRONG reads per shard waiting for leadership confirmation
 * @param shardWaiters maximum SESSION and BOUNDED reads per shard waiting for the replica to catch
 *     up
 * @param adminRequests maximum concurrent HTTP requests
 * @param keyRate maximum requests per second for one hot key; 0 means unlimited
 * @param keyspaceRates maximum requests per second for each rate-limited keyspace, by name
 */
public record Limits(
    int streamOperations,
    long inFlightBytes,
    Duration latency,
    int shardQueueOperations,
    long shardQueueBytes,
    int shardReads,
    int shardWaiters,
    int adminRequests,
    int keyRate,
    Map<String, Integer> keyspaceRates) {
  private static final int RATE_MAX = 10_000_000;

  static final Setting<Integer> STREAM_OPERATIONS =
      Setting.of(
          "limit-stream-operations",
          ValueTypes.integer(1, 65_536),
          "4096",
          "maximum number of unanswered operations per client stream",
          "room for several client frames, but one client cannot fill the queues of the shards");

  static final Setting<Long> IN_FLIGHT_BYTES =
      Setting.of(
          "limit-in-flight-bytes",
          ValueTypes.bytes("8MiB", "64GiB"),
          "128MiB",
          "maximum total request size of all unanswered operations on this node",
          "an eighth of a 1 GiB heap; on a small heap, the default is a sixth of the heap");

  static final Setting<Duration> LATENCY =
      Setting.of(
          "limit-latency",
          ValueTypes.duration("0", "1min"),
          "1s",
          "latency above which the node admits fewer concurrent operations. While"
              + " operations take longer, it lowers its limit, down to 1,024 operations. 0"
              + " turns this off",
          "below the time after which a client sends a slow request a second time,"
              + " which is a third of its deadline and at most 2 s. Lower it if your deadlines"
              + " are short");

  static final Setting<Integer> SHARD_QUEUE_OPERATIONS =
      Setting.of(
          "limit-shard-queue-operations",
          ValueTypes.integer(1_024, 1_048_576),
          "8192",
          "maximum number of writes per shard that wait for a log entry. A keyspace"
              + " with little in the queue may exceed the limit by an eighth, so that a busy"
              + " keyspace cannot block the others",
          "16 full log entries; writes that wait longer would miss their deadlines");

  static final Setting<Long> SHARD_QUEUE_BYTES =
      Setting.of(
          "limit-shard-queue-bytes",
          ValueTypes.bytes("8MiB", "1GiB"),
          "32MiB",
          "maximum total request size of the writes per shard that wait for a log"
              + " entry. A keyspace with little in the queue may exceed the limit by an"
              + " eighth, so that a busy keyspace cannot block the others",
          "64 full log entries");

  static final Setting<Integer> SHARD_READS =
      Setting.of(
          "limit-shard-reads",
          ValueTypes.integer(1, 1_048_576),
          "16384",
          "maximum number of STRONG reads per shard that wait for a term check, in"
              + " which a majority confirms the leader. A keyspace with little in the queue"
              + " may exceed the limit by an eighth, so that a busy keyspace cannot block the"
              + " others",
          "one term check answers all of them, so more reads than writes may wait");

  static final Setting<Integer> SHARD_WAITERS =
      Setting.of(
          "limit-shard-waiters",
          ValueTypes.integer(1, 1_048_576),
          "16384",
          "maximum number of SESSION and BOUNDED reads per shard that wait for the"
              + " replica to catch up. A keyspace with little in the queue may exceed the"
              + " limit by an eighth, so that a busy keyspace cannot block the others",
          "the same as limit-shard-reads");

  static final Setting<Integer> ADMIN_REQUESTS =
      Setting.of(
          "limit-admin-requests",
          ValueTypes.integer(1, 64),
          "8",
          "maximum number of concurrent HTTP requests for metrics and the console; health probes"
              + " are exempt",
          "enough for several scrapers and browsers; a slow connection does not count");

  static final Setting<Integer> KEY_RATE =
      Setting.of(
          "limit-key-rate",
          ValueTypes.integer(0, RATE_MAX),
          "0",
          "maximum number of requests per second that this node serves for each of its"
              + " hottest keys. 0 means no limit",
          "only the application knows whether a hot key is a mistake");

  static final Setting<List<Map.Entry<String, Integer>>> KEYSPACE_RATES =
      Setting.of(
          "limit-keyspace-rates",
          ValueTypes.listOf(ValueTypes.quota(RATE_MAX)),
          "",
          "maximum number of requests per second that this node serves in each of these keyspaces",
          "keyspaces share a node freely unless one must be kept from crowding out the others");

  static final Section SECTION =
      new Section(
          "Limits",
          List.of(
              STREAM_OPERATIONS,
              IN_FLIGHT_BYTES,
              LATENCY,
              SHARD_QUEUE_OPERATIONS,
              SHARD_QUEUE_BYTES,
              SHARD_READS,
              SHARD_WAITERS,
              ADMIN_REQUESTS,
              KEY_RATE,
              KEYSPACE_RATES),
          List.of(
              new Relation<>(
                  SHARD_QUEUE_BYTES,
                  IN_FLIGHT_BYTES,
                  "otherwise one shard could use up the limit of the whole node")));

  static Limits of(Values values) {
    return new Limits(
        values.get(STREAM_OPERATIONS),
        values.scaledToHeap(IN_FLIGHT_BYTES, 6, 16 << 20),
        values.get(LATENCY),
        values.get(SHARD_QUEUE_OPERATIONS),
        values.get(SHARD_QUEUE_BYTES),
        values.get(SHARD_READS),
        values.get(SHARD_WAITERS),
        values.get(ADMIN_REQUESTS),
        values.get(KEY_RATE),
        values.get(KEYSPACE_RATES).stream()
            .collect(
                Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue, Math::min)));
  }
}
