package io.capstan.server.frontend.grpc;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.EventualTags;
import io.capstan.ring.Token;
import io.capstan.server.cluster.admin.LocalNode;
import io.capstan.server.cluster.resharding.EarlierClientDetector;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** The handler of GetCluster, from which clients learn the members and placement. Thread-safe. */
public record ClusterDiscovery(
    String self,
    Supplier<ClusterState> cluster,
    MetadataGroup metadata,
    LocalNode local,
    EarlierClientDetector earlierClients) {
  CompletionStage<GetClusterResponse> answer(GetClusterRequest request, Predicate<String> mayRead) {
    CompletionStage<ClusterState> state =
        request.getLatest()
            ? earlierClients.inspectLatest(request, metadata::latest)
            : CompletableFuture.completedFuture(cluster.get());
    earlierClients.inspect(request);
    return state
        .thenApply(known ->
            describe(self, known, local::leader, local::located).toBuilder()
                .clearKeyspaces()
                .addAllKeyspaces(known.visibleKeyspaces(mayRead))
                .build())
        .thenApply(full -> request.getKnowsEventualTags() ? full : withoutTags(full, request));
  }

  /**
   * Marks only the latest metadata, which backups store, so that listings show the true options.
   */
  private static GetClusterResponse withoutTags(
      GetClusterResponse full, GetClusterRequest request) {
    return request.getLatest() ? EventualTags.hideForBackup(full) : EventualTags.hide(full);
  }

  /**
   * Returns a node's view of the cluster.
   *
   * @param leaders returns a shard's leader, or an empty string
   * @param located returns a member with its latest addresses
   */
  public static GetClusterResponse describe(
      String self, ClusterState state, IntFunction<String> leaders, UnaryOperator<Node> located) {
    if (!state.formed()) {
      // Clients recognize this text.
      throw CapstanException.of(
          Failure.UNAVAILABLE, "this node has not formed or joined a cluster yet; try again");
    }
    Function<Shard, Shard> withLeader =
        shard -> shard.toBuilder().setLeader(leaders.apply(shard.getId())).build();
    return GetClusterResponse.newBuilder()
        .setClusterId(state.clusterId())
        .setEpoch(state.epoch())
        .addAllNodes(state.nodes().stream().map(located).toList())
        .addAllKeyspaces(state.visibleKeyspaces())
        .addAllShards(state.layout().initialShards().stream().map(withLeader).toList())
        .addAllCurrentShards(
            state.layout().hasChanged()
                ? state.shards().stream().map(withLeader).toList()
                : List.of())
        .addAllMigrations(state.migrations())
        .setReplication(state.metadata().getReplication())
        .addAllRegions(state.metadata().getRegionsList())
        .setSlices(Token.SLICES)
        .addAllSliceReplicas(state.metadata().getSlicesList())
        .setShardPolicy(state.metadata().getShardPolicy())
        .setAnsweredBy(self)
        .addAllLeaderRegions(state.metadata().getLeaderRegionsList())
        .setFormat(state.metadata().getFormat())
        .setClusterIncarnation(state.incarnation())
        .setMetadataGroup(state.metadataGroup())
        .addAllRecoveries(state.metadata().getRecoveriesList())
        .build();
  }
}
