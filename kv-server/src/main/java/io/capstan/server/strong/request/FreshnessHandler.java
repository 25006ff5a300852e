package io.capstan.server.strong.request;

import io.capstan.peer.v1.FreshnessRequest;
import io.capstan.peer.v1.FreshnessResponse;
import io.capstan.peer.v1.FreshnessResponse.GroupIndex;
import io.capstan.peer.v1.TermCheckResponse.GroupTerm;
import io.capstan.runtime.Flushes;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.raft.GroupReplica;
import io.capstan.server.strong.raft.Leadership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The leader's handler for freshness probes. It responds with commit indexes that were read after
 * the probe arrived, and needs no round if it forms a majority with the sender (reads.md R31).
 * Thread-safe; never blocks.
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
    Flushes.after(
        () -> request.getGroupsList().forEach(group -> indices.add(index(group, request))));
    return CompletableFuture.allOf(indices.toArray(CompletableFuture[]::new))
        .thenApply(done ->
            FreshnessResponse.newBuilder()
                .setNonce(request.getNonce())
                .addAllIndices(indices.stream().map(CompletableFuture::join).toList())
                .build());
  }

  private CompletableFuture<GroupIndex> index(long lineage, FreshnessRequest request) {
    return CompletableFuture.completedFuture(shards.apply(lineage))
        .thenCompose(shard -> confirm(shard.orElseThrow(), request))
        .exceptionally(refusal -> GroupIndex.newBuilder())
        .thenApply(index -> index.setGroup(lineage).build());
  }

  private CompletionStage<GroupIndex.Builder> confirm(StrongShard shard, FreshnessRequest request) {
    GroupReplica group = shard.group();
    Leadership leadership = group.leadership();
    for (GroupTerm follower : request.getTermsList()) {
      if (follower.getGroup() == group.lineage()
          && follower.getTerm() == leadership.term()
          && leadership.isStableMajority(group.peerId(), follower.getPeerId())) {
        List<String> both = Stream.of(group.nodeId(), request.getFrom()).sorted().toList();
        group.expediteCommit(request.getFrom(), leadership.committed());
        return CompletableFuture.completedFuture(
            confirmed(leadership.committed(), leadership.term(), both));
      }
    }
    long timeout = TIMEOUT_NANOS + 2 * runtime.roundTrips().longestNanos();
    return shard
        .reads()
        .confirmByTerm(runtime.ticker().nanos() + timeout)
        .thenApply(point -> {
          group.expediteCommit(request.getFrom(), point.index());
          return confirmed(point.index(), point.term(), point.replicas());
        });
  }

  private static GroupIndex.Builder confirmed(long index, long term, List<String> replicas) {
    return GroupIndex.newBuilder()
        .setConfirmed(true)
        .setIndex(index)
        .setTerm(term)
        .addAllReplicas(replicas);
  }
}
