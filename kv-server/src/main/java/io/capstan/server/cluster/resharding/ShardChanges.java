package io.capstan.server.cluster.resharding;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.ShardChange;
import io.capstan.protocol.Feature;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.Hellos;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.ChangeShardsResponse;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** The handler of requests to split, merge or rebalance shards. Thread-safe. */
public final class ShardChanges {
  // Every step of a replica move raises the epoch, so a plan may be outdated several times.
  private static final int ATTEMPTS_MAX = 20;

  private final Supplier<ClusterState> cluster;
  private final MetadataGroup metadata;
  private final PeerClient peers;
  private final Executor workers;

  public ShardChanges(
      Supplier<ClusterState> cluster, MetadataGroup metadata, PeerClient peers, Executor workers) {
    this.cluster = cluster;
    this.metadata = metadata;
    this.peers = peers;
    this.workers = workers;
  }

  /**
   * Plans a change on the latest metadata and starts it, unless the request asks only for the plan.
   *
   * @return a stage that fails with INVALID_ARGUMENT, with UNAVAILABLE if a shard in the plan lacks
   *     a reachable majority, or with VERSION_UNSUPPORTED until an upgrade is finished
   */
  public CompletionStage<ChangeShardsResponse> change(ChangeShardsRequest request) {
    if (!cluster.get().formed()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE, "this node has not formed or joined a cluster yet; try again");
    }
    if (request.getCancel()) {
      return latest().thenCompose(state -> cancel(request, state));
    }
    if (request.hasPolicy()) {
      return latest().thenCompose(state -> setPolicy(request));
    }
    boolean choosesShards = !request.hasRebalance() || request.getRebalance().getShards() != 0;
    return planAndStart(request, plan -> choosesShards ? plan.manual() : plan);
  }

  /** Starts a change for the shard policy, unless the latest metadata suspends the policy. */
  public CompletionStage<ChangeShardsResponse> changeAutomatically(ChangeShardsRequest request) {
    return planAndStart(request, ShardChanges::requireActivePolicy);
  }

  private static ShardPlan requireActivePolicy(ShardPlan plan) {
    // A plan commits only in its own epoch, so this check cannot be outdated.
    Optional<String> hold = PolicyHolds.ofPolicy(plan.state().metadata().getShardPolicy());
    if (hold.isPresent()) {
      throw CapstanException.of(Failure.UNAVAILABLE, hold.get());
    }
    return plan;
  }

  private CompletionStage<ChangeShardsResponse> planAndStart(
      ChangeShardsRequest request, UnaryOperator<ShardPlan> review) {
    return latest()
        .thenCompose(state -> Hellos.of(peers, state.nodes()))
        .thenCompose(hellos -> attempt(request, review, hellos.keySet(), 1));
  }

  private CompletionStage<ClusterState> latest() {
    return metadata.latestWith(Feature.RESHARDING);
  }

  private CompletionStage<ChangeShardsResponse> attempt(
      ChangeShardsRequest request,
      UnaryOperator<ShardPlan> review,
      Set<String> reachable,
      int number) {
    return latest()
        .thenComposeAsync(
            state -> start(request, review.apply(ShardPlanner.plan(state, request)), reachable),
            workers)
        .exceptionallyCompose(failure ->
            number < ATTEMPTS_MAX && CapstanException.from(failure).failure() == Failure.EPOCH_STALE
                ? attempt(request, review, reachable, number + 1)
                : CompletableFuture.failedFuture(failure));
  }

  private CompletionStage<ChangeShardsResponse> start(
      ChangeShardsRequest request, ShardPlan plan, Set<String> reachable) {
    plan.requireMajorities(reachable);
    if (request.getPlanOnly()) {
      return CompletableFuture.completedFuture(plan.response());
    }
    // The moves go first: a repeated request continues them, whereas queued migrations refuse it.
    return propose(plan.moveCommand(), plan.state().metadata())
        .thenCompose(moving -> propose(plan.migrateCommand(moving.getEpoch()), moving))
        .thenApply(queued ->
            plan.response().toBuilder()
                .clearMigrations()
                .addAllMigrations(queued.getMigrationsList())
                .setEpoch(queued.getEpoch())
                .build());
  }

  private CompletionStage<ClusterMetadata> propose(
      Optional<MetadataCommand> command, ClusterMetadata unchanged) {
    return command.isEmpty()
        ? CompletableFuture.completedFuture(unchanged)
        : metadata.propose(command.get()).thenApply(MetadataResult::getMetadata);
  }

  private CompletionStage<ChangeShardsResponse> setPolicy(ChangeShardsRequest request) {
    if (request.getPlanOnly() || request.getPinCount() > 0) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "a request to set the policy has no plan; omit plan_only and pin");
    }
    var change = ShardChange.newBuilder().setPolicy(request.getPolicy());
    return metadata
        .propose(MetadataCommand.newBuilder().setChangeShards(change).build())
        .thenApply(done ->
            ChangeShardsResponse.newBuilder().setEpoch(done.getMetadata().getEpoch()).build());
  }

  /** Cancels the unfinished migrations, and responds with them and the shards that serve now. */
  private CompletionStage<ChangeShardsResponse> cancel(
      ChangeShardsRequest request, ClusterState state) {
    if (request.getPinCount() > 0) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "a request to cancel cannot pin keyspaces; omit pin");
    }
    var response =
        ChangeShardsResponse.newBuilder()
            .addAllMigrations(state.migrations())
            .addAllShards(state.shards().stream().filter(state.layout()::isServing).toList());
    if (request.getPlanOnly()) {
      return CompletableFuture.completedFuture(response.build());
    }
    return metadata
        .propose(
            MetadataCommand.newBuilder()
                .setChangeShards(ShardChange.newBuilder().setCancel(true))
                .build())
        .thenApply(done -> response.setEpoch(done.getMetadata().getEpoch()).build());
  }
}
