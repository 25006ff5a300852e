package io.capstan.server.strong.request;

import io.capstan.peer.v1.FreshnessRequest;
import io.capstan.peer.v1.FreshnessResponse;
import io.capstan.peer.v1.FreshnessResponse.GroupIndex;
import io.capstan.runtime.Flushes;
import io.capstan.server.strong.log.ReplicaRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The leader's handler for freshness probes. It responds with commit indexes that were read after
 * the probe arrived. Thread-safe; never blocks.
 */
public final class FreshnessHandler {
  private static final long TIMEOUT_NANOS = Duration.ofMillis(400).toNanos();

  private final Function<Long, Optional<StrongShard>> shards;
  private final String clusterId;
  private final ReplicaRuntime runtime;

  public FreshnessHandler(
      Function<Long, Optional<StrongShard>> shards, String clusterId, ReplicaRuntime runtime) {
    this.shards = shards;
    this.clusterId = clusterId;
    this.runtime = runtime;
  }

  /** Confirms leadership of each requested group. The returned stage never fails. */
  public CompletionStage<FreshnessResponse> answer(FreshnessRequest request) {
    if (!request.getClusterId().equals(clusterId)) {
      return CompletableFuture.completedFuture(
          FreshnessResponse.newBuilder().setNonce(request.getNonce()).build());
    }
    List<CompletableFuture<GroupIndex>> indices = new ArrayList<>();
    Flushes.after(() -> request.getGroupsList().forEach(group -> indices.add(index(group))));
    return CompletableFuture.allOf(indices.toArray(CompletableFuture[]::new))
        .thenApply(
            done ->
                FreshnessResponse.newBuilder()
                    .setNonce(request.getNonce())
                    .addAllIndices(indices.stream().map(CompletableFuture::join).toList())
                    .build());
  }

  private CompletableFuture<GroupIndex> index(long lineage) {
    GroupIndex unconfirmed = GroupIndex.newBuilder().setGroup(lineage).build();
    return shards
        .apply(lineage)
        .map(shard -> shard.reads().confirmByTerm(runtime.ticker().nanos() + TIMEOUT_NANOS))
        .map(
            confirmed ->
                confirmed
                    .toCompletableFuture()
                    .handle(
                        (point, failure) ->
                            failure != null
                                ? unconfirmed
                                : unconfirmed.toBuilder()
                                    .setConfirmed(true)
                                    .setIndex(point.index())
                                    .build()))
        .orElseGet(() -> CompletableFuture.completedFuture(unconfirmed));
  }
}
