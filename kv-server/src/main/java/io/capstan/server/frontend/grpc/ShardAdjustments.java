package io.capstan.server.frontend.grpc;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.server.cluster.admin.LocalAdministration;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.security.Need;
import io.capstan.v1.AdjustedShards;
import io.capstan.v1.RaiseVersionsRequest;
import io.capstan.v1.ResetShardTimeRequest;
import io.capstan.v1.Role;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The handler that raises the versions of shards, and resets their time. Thread-safe. */
record ShardAdjustments(MetadataGroup metadata, LocalAdministration admin) {
  Need needOf(RaiseVersionsRequest request) {
    String action = "raise the versions of keyspace " + request.getKeyspace();
    // All keyspaces of a shard share its versions, which can never be lowered again.
    Need need =
        admin.isAheadOfClock(request.getAbove())
            ? Need.admin(action + " ahead of the clock")
            : new Need(Role.ROLE_ADMIN, request.getKeyspace(), action);
    return need.withDetails("above=" + request.getAbove());
  }

  CompletionStage<AdjustedShards> raiseVersions(RaiseVersionsRequest request) {
    return metadata
        .latestWith(Feature.VERSION_FLOORS)
        .thenApply(state -> requireKnownShards(request, state))
        .thenCompose(state ->
            admin.raiseVersions(
                request.getShardsList(),
                state.keyspace(request.getKeyspace(), 0),
                request.getAbove()))
        .thenApply(ShardAdjustments::adjusted);
  }

  CompletionStage<AdjustedShards> resetTime(ResetShardTimeRequest request) {
    return metadata
        .latestWith(Feature.TIME_RESET)
        .thenCompose(state -> admin.resetTime(request.getShardsList()))
        .thenApply(ShardAdjustments::adjusted);
  }

  /** Refuses a caller that would raise versions only in the initial shards. */
  private static ClusterState requireKnownShards(RaiseVersionsRequest request, ClusterState state) {
    if (state.layout().hasChanged() && !request.getKnowsSplits()) {
      throw CapstanException.of(
          Failure.VERSION_UNSUPPORTED,
          "this cluster's shards have been split or merged, and the caller knows only the initial shards; restore with the kv of the cluster's release");
    }
    return state;
  }

  private static AdjustedShards adjusted(List<Integer> shards) {
    return AdjustedShards.newBuilder().addAllShards(shards).build();
  }
}
