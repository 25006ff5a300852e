package io.capstan.backup;

import static io.capstan.backup.Calls.await;
import static io.capstan.backup.Calls.backOff;

import io.capstan.client.Admin;
import io.capstan.client.NodeCheckpoint;
import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Timers;
import io.capstan.v1.CutPosition;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardMark;
import io.capstan.v1.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * One pass's checkpoints of all STRONG shards (protocols/transactions.md R24). They are advanced to
 * one snapshot point or, until an upgrade is finished, taken while transactions are paused. Not
 * thread-safe.
 */
final class StrongCheckpoints implements AutoCloseable {
  private static final int POINT_ATTEMPTS = 3;

  private final Admin admin;
  private final ClusterView cluster;
  private final BackupRun.Watcher watcher;
  private final SlowNodes slow;
  private final ConsistencyCheck check;
  private final List<CompletionStage<NodeCheckpoint>> begun = new ArrayList<>();
  private final Keepalive keepalive = new Keepalive();

  StrongCheckpoints(Admin admin, ClusterView cluster, BackupRun.Watcher watcher, SlowNodes slow) {
    this.admin = admin;
    this.cluster = cluster;
    this.watcher = watcher;
    this.slow = slow;
    this.check = new ConsistencyCheck(cluster.toProto());
  }

  /**
   * Returns consistent checkpoints by node, or throws {@link PassFailedException}.
   *
   * @param skipped the nodes not to use
   * @param pauseMax the time after which transactions resume even if this process has died
   */
  Map<String, NodeCheckpoint> take(Set<String> skipped, Duration pauseMax) {
    NavigableMap<String, List<Integer>> sources = chooseSources(new HashSet<>(skipped));
    try {
      boolean hasPoints = Feature.BACKUP_CUTS.isIn(cluster.toProto());
      if (hasPoints && (cluster.shards().size() > 1 || cluster.layout().hasChanged())) {
        return beginAllAtPoint(sources);
      }
      // A cluster's only shard needs no snapshot point, and release 2 has no transactions or
      // migrations.
      var checkpoints =
          !hasPoints && Feature.TRANSACTIONS.isIn(cluster.toProto())
              ? beginAllPaused(sources, pauseMax)
              : beginAll(sources);
      requireCurrentMetadata();
      return checkpoints;
    } catch (CapstanException e) {
      throw new PassFailedException(String.valueOf(e.getMessage()));
    }
  }

  /** Returns the shards to take from each node. */
  private NavigableMap<String, List<Integer>> chooseSources(Set<String> lost) {
    NavigableMap<String, List<Integer>> sources = new TreeMap<>();
    List<Shard> left = new ArrayList<>(cluster.shards());
    left.removeIf(shard -> !cluster.layout().isServing(shard));
    Set<String> retried = new HashSet<>();
    while (!left.isEmpty()) {
      Map.Entry<String, List<Integer>> next = ShardCover.next(left, lost, slow);
      String node = next.getKey();
      try {
        List<Integer> ready = probe(node, next.getValue());
        ready.forEach(shard -> sources.computeIfAbsent(node, id -> new ArrayList<>()).add(shard));
        left.removeIf(shard -> ready.contains(shard.getId()));
        requireAll(node, next.getValue(), ready);
      } catch (CapstanException e) {
        requireCurrentMetadata();
        if (e.failure().retryable() && retried.add(node)) {
          watcher.waits(node, String.valueOf(e.getMessage()));
          backOff();
        } else {
          watcher.lost(node, String.valueOf(e.getMessage()));
          lost.add(node);
        }
      }
    }
    return sources;
  }

  /**
   * Returns the shards that a node can provide. The trial checkpoint also flushes the node's
   * memtables, so that the pause or snapshot point waits neither for a large flush nor for a failed
   * node.
   */
  private List<Integer> probe(String node, List<Integer> shards) {
    NodeCheckpoint trial = await(admin.checkpoint(cluster, node, Store.STORE_STRONG, shards));
    await(trial.end());
    return trial.shards();
  }

  private Map<String, NodeCheckpoint> beginAllAtPoint(NavigableMap<String, List<Integer>> sources) {
    Map<String, NodeCheckpoint> earlier =
        fromAll(sources, (node, shards) -> admin.checkpointBeforeCut(cluster, node, shards));
    List<CutPosition> point = takePoint(sources.firstKey());
    check.requirePoint(point, await(admin.latestCluster()).toProto());
    return fromAll(
        sources,
        (node, shards) ->
            Objects.requireNonNull(earlier.get(node))
                .advance(point)
                .whenComplete((advanced, failure) -> {
                  if (failure != null) {
                    slow.avoid(node);
                  }
                }));
  }

  /**
   * Retries, because any change of a leader fails a snapshot point but leaves the checkpoints
   * usable.
   */
  private List<CutPosition> takePoint(String node) {
    for (int attempt = 1; ; attempt++) {
      try {
        return await(admin.takeCut(cluster, node));
      } catch (CapstanException e) {
        if (attempt == POINT_ATTEMPTS || e.failure() != Failure.UNAVAILABLE) {
          slow.avoid(node);
          throw e;
        }
        backOff();
      }
    }
  }

  private Map<String, NodeCheckpoint> beginAllPaused(
      NavigableMap<String, List<Integer>> sources, Duration pauseMax) {
    long id = Randoms.system().nextLong();
    Function<Duration, CompletionStage<List<ShardMark>>> pause =
        duration -> admin.pauseTransactions(cluster, sources.firstKey(), id, duration);
    try {
      List<ShardMark> start = await(pause.apply(pauseMax));
      check.requireLayout(start);
      Map<String, NodeCheckpoint> checkpoints = beginAll(sources);
      check.requireUnchanged(start, await(pause.apply(Duration.ZERO)));
      return checkpoints;
    } catch (RuntimeException e) {
      abandonPause(id);
      throw e;
    }
  }

  /** Ends a pause through every node, because the one that started it may have failed. */
  private void abandonPause(long id) {
    CompletableFuture<Object> ended = new CompletableFuture<>();
    for (Node node : cluster.nodes()) {
      Futures.ignoreFailure(
          admin
              .pauseTransactions(cluster, node.getId(), id, Duration.ZERO)
              .thenAccept(ended::complete));
    }
    // Closing the client would cancel the calls.
    Timers.system().completeAfter(Duration.ofSeconds(1), ended, false).join();
  }

  private Map<String, NodeCheckpoint> beginAll(Map<String, List<Integer>> sources) {
    return fromAll(
        sources,
        (node, shards) ->
            slow.time(node, admin.checkpoint(cluster, node, Store.STORE_STRONG, shards)));
  }

  /** Requests a checkpoint from each source in parallel, and checks that it has all its shards. */
  private Map<String, NodeCheckpoint> fromAll(
      Map<String, List<Integer>> sources,
      BiFunction<String, List<Integer>, CompletionStage<NodeCheckpoint>> request) {
    Map<String, CompletionStage<NodeCheckpoint>> calls = new TreeMap<>();
    sources.forEach((node, shards) -> calls.put(node, request.apply(node, shards)));
    begun.addAll(calls.values());
    // A checkpoint may wait for over a minute for the other nodes and the snapshot point.
    calls.values().forEach(call -> Futures.ignoreFailure(call.thenAccept(keepalive::add)));
    Map<String, NodeCheckpoint> checkpoints = new TreeMap<>();
    calls.forEach((node, checkpoint) -> checkpoints.put(node, await(checkpoint)));
    checkpoints.forEach((node, checkpoint) ->
        requireAll(node, Objects.requireNonNull(sources.get(node)), checkpoint.shards()));
    return checkpoints;
  }

  private static void requireAll(String node, List<Integer> wanted, List<Integer> provided) {
    if (!provided.containsAll(wanted)) {
      throw CapstanException.of(
          Failure.NOT_CAUGHT_UP, "replicas on " + node + " are not up to date, or have moved");
    }
  }

  private void requireCurrentMetadata() {
    check.requireCurrent(await(admin.latestCluster()).toProto());
  }

  /** Releases the checkpoints, including those that are still being created. */
  @Override
  public void close() {
    keepalive.close();
    for (CompletionStage<NodeCheckpoint> checkpoint : begun) {
      Futures.ignoreFailure(checkpoint.thenCompose(NodeCheckpoint::end));
    }
  }
}
