package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Feature;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.AllowRejoinRequest;
import io.capstan.v1.AllowRejoinResponse;
import io.capstan.v1.ChangeNodesRequest;
import io.capstan.v1.ChangeNodesResponse;
import io.capstan.v1.Node;
import io.capstan.v1.RemoveNodeRequest;
import io.capstan.v1.RemoveNodeResponse;
import io.capstan.v1.SetReplicationRequest;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * The handler of membership changes requested by an operator. It plans and validates the replica
 * moves, and proposes them as one metadata command. Thread-safe.
 */
public final class MemberChanges {
  private final Supplier<ClusterState> cluster;
  private final MetadataGroup metadata;
  private final PeerClient peers;

  public MemberChanges(Supplier<ClusterState> cluster, MetadataGroup metadata, PeerClient peers) {
    this.cluster = cluster;
    this.metadata = metadata;
    this.peers = peers;
  }

  /**
   * Plans the moves and starts them, unless the request asks only for the plan.
   *
   * @return a stage that fails with INVALID_ARGUMENT, with UNAVAILABLE if a group would lose its
   *     majority, or with VERSION_UNSUPPORTED if a member runs an earlier release
   */
  public CompletionStage<ChangeNodesResponse> change(ChangeNodesRequest request) {
    return plan(
        request.getPlanOnly(), (state, reachable) -> MovePlan.of(state, request.getChangesList()));
  }

  /**
   * Changes the replication factor or the counts of regions. Plans, starts and fails like {@link
   * #change}.
   */
  public CompletionStage<ChangeNodesResponse> setReplication(SetReplicationRequest request) {
    if (request.getRegionsCount() > 0 && request.getReplication() != 0) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "set the replication factor and the counts of regions in separate requests");
    }
    return plan(
        request.getPlanOnly(),
        (state, reachable) ->
            request.getRegionsCount() > 0
                ? MovePlan.ofRegions(state, request.getRegionsList(), reachable::contains)
                : MovePlan.ofReplication(state, request.getReplication(), reachable::contains));
  }

  /**
   * Sets the leader preference, and moves voters if it changes which regions should have some, or
   * the majority. Repeating the call completes an interrupted one. Fails like {@link #change}.
   */
  public CompletionStage<?> setLeaderRegions(MetadataCommand command) {
    return metadata
        .latestWith(Feature.REGIONS)
        .thenCompose(state -> {
          MetadataResult preview = MetadataTransition.apply(state.metadata(), command);
          ClusterState after = new ClusterState(preview.getMetadata());
          if (preview.hasError() || !Topology.hasMisplacedVoters(after)) {
            return metadata.propose(command).thenAccept(done -> {});
          }
          return reachable(state)
              .thenCompose(reachable -> {
                MovePlan.ofVoters(after).requireMajorities(reachable::contains);
                return metadata
                    .propose(command)
                    .thenApply(done -> MovePlan.ofVoters(new ClusterState(done.getMetadata())))
                    .thenCompose(plan -> start(plan, false, reachable))
                    .thenAccept(done -> {});
              });
        });
  }

  private CompletionStage<ChangeNodesResponse> plan(
      boolean planOnly, BiFunction<ClusterState, Set<String>, MovePlan> planner) {
    ClusterState local = formed();
    return reachable(local)
        .thenCompose(reachable ->
            // The local state may be stale: this node may have been paused or partitioned.
            (planOnly ? CompletableFuture.completedFuture(local) : metadata.latest())
                .thenCompose(
                    latest -> start(planner.apply(latest, reachable), planOnly, reachable)));
  }

  private CompletionStage<ChangeNodesResponse> start(
      MovePlan plan, boolean planOnly, Set<String> reachable) {
    plan.requireMajorities(reachable::contains);
    var moves = ChangeNodesResponse.newBuilder().addAllMoves(plan.moves());
    return planOnly
        ? CompletableFuture.completedFuture(moves.addAllTolerance(CriticalLosses.of(plan)).build())
        : metadata
            .propose(plan.command())
            .thenApply(done -> moves.setEpoch(done.getMetadata().getEpoch()).build());
  }

  /** Removes a member that holds no replicas. */
  public CompletionStage<RemoveNodeResponse> remove(RemoveNodeRequest request) {
    MetadataCommand command = MetadataCommand.newBuilder().setRemoveNode(request).build();
    return reachable(formed())
        .thenCompose(reachable -> metadata.propose(command))
        .thenApply(done -> RemoveNodeResponse.getDefaultInstance());
  }

  /** Allows a member to rejoin once with an empty disk, unless it is running with its old one. */
  public CompletionStage<AllowRejoinResponse> allowRejoin(AllowRejoinRequest request) {
    ClusterState state = formed();
    state.require(Feature.REJOIN);
    List<Node> member = state.node(request.getId()).stream().toList();
    return Hellos.of(peers, member)
        .thenCompose(hellos -> {
          if (hellos.values().stream()
              .anyMatch(hello -> state.refusal(hello.getNode()).isEmpty())) {
            throw CapstanException.of(
                Failure.INVALID_ARGUMENT,
                "node '%s' is running with its disk; only a node that has lost its disk can rejoin"
                    .formatted(request.getId()));
          }
          return metadata.propose(MetadataCommand.newBuilder().setAllowRejoin(request).build());
        })
        .thenApply(done -> AllowRejoinResponse.getDefaultInstance());
  }

  private ClusterState formed() {
    ClusterState state = cluster.get();
    if (!state.formed()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE, "this node has not formed or joined a cluster yet; try again");
    }
    return state;
  }

  /** Returns the members that respond. Fails if any of them runs a release without moves. */
  private CompletionStage<Set<String>> reachable(ClusterState state) {
    return Hellos.of(peers, state.nodes())
        .thenApply(hellos -> {
          hellos.forEach((node, hello) -> requireMoves(node, hello.getMetadataFormat()));
          return hellos.keySet();
        });
  }

  private static void requireMoves(String node, int format) {
    if (!Feature.REPLICA_MOVES.isIn(format)) {
      throw CapstanException.of(
          Failure.VERSION_UNSUPPORTED,
          "node %s runs an earlier release that cannot take part in moves; upgrade it first"
              .formatted(node));
    }
  }
}
