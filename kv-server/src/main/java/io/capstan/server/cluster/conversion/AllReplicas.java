package io.capstan.server.cluster.conversion;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ConversionCall;
import io.capstan.peer.v1.ConversionReply;
import io.capstan.peer.v1.EventualReply;
import io.capstan.peer.v1.EventualStep;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MemberCalls;
import io.capstan.server.metadata.MembershipView;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * A driver's access to every replica of EVENTUAL keyspaces, under one placement of the slices. No
 * call is retried, each has a timeout, and its stage completes on a worker. Thread-safe.
 */
public final class AllReplicas {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final MembershipView view;
  private final MemberCalls members;
  private final Function<String, Optional<Replica>> replicas;
  private final Timers timers;
  private final Executor workers;
  private final ClusterState placement;

  /**
   * Adopts the current placement.
   *
   * @param replicas looks up the replica on a node, including this one
   * @param workers may block on the disk
   */
  public AllReplicas(
      MembershipView view,
      MemberCalls members,
      Function<String, Optional<Replica>> replicas,
      Timers timers,
      Executor workers) {
    this.view = view;
    this.members = members;
    this.replicas = replicas;
    this.timers = timers;
    this.workers = workers;
    this.placement = view.get();
  }

  /** Returns the current metadata, or throws UNAVAILABLE if a slice is moving or has moved. */
  ClusterState requireStable() {
    ClusterState state = view.get();
    boolean isMoving =
        state.metadata().getSlicesList().stream().anyMatch(each -> each.getNextReplicasCount() > 0);
    if (isMoving || state.slicesChanged() != placement.slicesChanged()) {
      throw CapstanException.of(Failure.UNAVAILABLE, "slices are moving between nodes");
    }
    return state;
  }

  List<String> holders(int slice) {
    return placement.replicasOfSlice(slice);
  }

  boolean isDistant(String node) {
    return replicas.apply(node).filter(Replica::isDistant).isPresent();
  }

  /** Returns the holder of a slice that is cheapest to read. */
  String nearest(int slice) {
    return holders(slice).stream().min(Comparator.comparingLong(this::distance)).orElseThrow();
  }

  private long distance(String node) {
    return replicas
        .apply(node)
        .map(replica -> replica.isLocal() ? -1 : replica.distanceNanos())
        .orElse(Long.MAX_VALUE);
  }

  /** Starts work on a worker, so that the caller neither blocks nor sees an exception. */
  <T> CompletionStage<T> start(Function<ClusterState, CompletionStage<T>> work) {
    return CompletableFuture.supplyAsync(this::requireStable, workers).thenCompose(work);
  }

  /** Sends a step to every member, and returns the replies by node. */
  CompletionStage<Map<String, EventualReply>> step(
      ClusterState state, int keyspace, Function<String, EventualStep.Builder> steps) {
    return forEach(
        state.nodes().stream().map(Node::getId).toList(),
        node -> {
          ConversionCall call =
              ConversionCall.newBuilder()
                  .setClusterIncarnation(state.incarnation())
                  .setEpoch(state.epoch())
                  .setKeyspaceIncarnation(keyspace)
                  .setEventual(steps.apply(node).setSlicesChanged(placement.slicesChanged()))
                  .build();
          return members
              .call(state.node(node).orElseThrow(), call, view.plusRoundTrips(TIMEOUT, 2))
              .thenApplyAsync(ConversionReply::getEventual, workers);
        });
  }

  <T> CompletionStage<T> call(String node, Function<Replica, CompletionStage<T>> request) {
    return call(node, TIMEOUT, request);
  }

  /** Calls a node's replica. A failure names the node. */
  <T> CompletionStage<T> call(
      String node, Duration timeout, Function<Replica, CompletionStage<T>> request) {
    CompletableFuture<T> response =
        CompletableFuture.completedFuture(replicas.apply(node))
            .thenCompose(replica -> request.apply(replica.orElseThrow()));
    return timers
        .failAfter(view.plusRoundTrips(timeout, 2), response)
        .handleAsync(
            (result, failure) -> {
              if (failure != null) {
                throw unavailable(node, Futures.unwrap(failure));
              }
              return result;
            },
            workers);
  }

  private static CapstanException unavailable(String node, Throwable failure) {
    return CapstanException.of(
        Failure.UNAVAILABLE,
        failure instanceof TimeoutException
            ? "node %s did not respond in time".formatted(node)
            : "node %s: %s".formatted(node, CapstanException.from(failure).error().getMessage()));
  }

  /** Runs work for all items at once, and returns the results in the items' order. */
  static <K, T> CompletionStage<Map<K, T>> forEach(
      Collection<K> items, Function<K, CompletionStage<T>> work) {
    Map<K, CompletableFuture<T>> stages = new LinkedHashMap<>();
    items.forEach(item -> stages.put(item, work.apply(item).toCompletableFuture()));
    return CompletableFuture.allOf(stages.values().toArray(new CompletableFuture<?>[0]))
        .thenApply(all -> {
          Map<K, T> results = new LinkedHashMap<>();
          stages.forEach((item, stage) -> results.put(item, stage.join()));
          return results;
        });
  }
}
