package io.capstan.server.coordinator.snapshot;

import io.capstan.protocol.Feature;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.coordinator.transaction.Leaders;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.scheduling.KeyspaceScheduler;
import io.capstan.server.strong.shard.ShardReplica;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The snapshot reads that this node serves from its own replicas (snapshots.md R40). They never
 * fail: the caller asks the leaders instead. Thread-safe; never blocks.
 */
public final class LocalSnapshots {
  /** The longest wait for the replicas, besides round trips. The leaders may well be faster. */
  static final Duration WAIT_MAX = Duration.ofMillis(100);

  /** The second attempt sees the writes that the replicas had not yet applied at the first. */
  private static final int ATTEMPTS_MAX = 2;

  private final IntFunction<@Nullable ShardReplica> replicas;
  private final Leaders leaders;
  private final Ticker ticker;
  private final Timers timers;
  private final Executor workers;
  private final KeyspaceScheduler scheduler;
  private final LocalReadPolicy policy;
  private final LongAdder served = new LongAdder();

  /** Creates the reader. {@code replicas} returns null for a shard not open on this node. */
  public LocalSnapshots(
      IntFunction<@Nullable ShardReplica> replicas,
      Leaders leaders,
      Ticker ticker,
      Timers timers,
      Executor workers) {
    this.replicas = replicas;
    this.leaders = leaders;
    this.ticker = ticker;
    this.timers = timers;
    this.workers = workers;
    this.policy = new LocalReadPolicy();
    this.scheduler = new KeyspaceScheduler(workers);
  }

  /** Returns the number of reads that this node's replicas have served. */
  public long served() {
    return served.sum();
  }

  /** Returns the query's result, or empty if it must be read from the leaders. */
  CompletionStage<Optional<TimedResult>> read(
      ClusterState state, SnapshotQuery query, long deadlineNanos, Stages stages) {
    Map<Integer, ShardReplica> own = ownReplicas(query);
    if (!state.supports(Feature.FOLLOWER_READS)
        || own.keySet().stream().allMatch(leaders::isLeading)
        || !policy.admits(ticker.nanos(), leaders.roundTrips().longestNanos())) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return attempt(new Read(state, query, own, deadlineNanos, stages), ATTEMPTS_MAX);
  }

  private record Read(
      ClusterState state,
      SnapshotQuery query,
      Map<Integer, ShardReplica> replicas,
      long deadlineNanos,
      Stages stages) {}

  /** Returns the replicas of all the query's shards, or none if one is missing. */
  private Map<Integer, ShardReplica> ownReplicas(SnapshotQuery query) {
    Map<Integer, ShardReplica> own = new TreeMap<>();
    for (int shard : query.shards()) {
      ShardReplica replica = replicas.apply(shard);
      if (replica == null) {
        return Map.of();
      }
      own.put(shard, replica);
    }
    return Collections.unmodifiableMap(own);
  }

  private CompletionStage<Optional<TimedResult>> attempt(Read read, int attemptsLeft) {
    int keyspace = read.query.keyspaces().get(0).getIncarnation();
    Executor readers = scheduler.of(keyspace);
    var point = new LocalSnapshotPoint(read.state.layout(), read.replicas, readers);
    return take(point, read, keyspace)
        .thenComposeAsync(confirmed -> QueryResult.of(read.query, point), readers)
        .thenApply(rows -> new TimedResult(rows, point.timeMillis()))
        .handleAsync(
            (result, failure) -> {
              point.close();
              return Optional.ofNullable(result);
            },
            Flushes.hereOr(workers))
        .thenCompose(result ->
            result.isEmpty() && point.hasChanged() && attemptsLeft > 1
                ? attempt(read, attemptsLeft - 1)
                : CompletableFuture.completedFuture(recorded(result)));
  }

  /** Opens and confirms the views, but leaves most of the read's time to the leaders. */
  private CompletionStage<?> take(LocalSnapshotPoint point, Read read, int keyspace) {
    long nanos =
        Math.min(
            leaders.roundTrips().extend(WAIT_MAX, 3).toNanos(),
            (read.deadlineNanos - ticker.nanos()) / 4);
    CompletionStage<?> confirmed =
        point
            .open()
            .thenComposeAsync(
                opened -> point.confirm(read.deadlineNanos, keyspace, read.stages),
                Flushes.hereOr(workers));
    return timers.failAfter(Duration.ofNanos(nanos), confirmed.toCompletableFuture());
  }

  private Optional<TimedResult> recorded(Optional<TimedResult> result) {
    if (result.isPresent()) {
      served.increment();
      policy.succeeded();
    } else {
      policy.failed();
    }
    return result;
  }
}
