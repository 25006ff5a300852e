package io.capstan.client.admin;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.ClusterViews;
import io.capstan.client.transport.AdminCalls;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.AdjustedShards;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;

/** The delivery of a request to the leaders of all STRONG shards. Thread-safe. */
public record ShardBroadcast(AdminCalls calls, AdminRetries retries, ClusterViews views) {
  /** An idempotent request that a node applies to each given shard that it leads. */
  public interface ShardCall {
    CompletableFuture<AdjustedShards> send(
        String address, Collection<Integer> shards, Duration limit);
  }

  /** Sends the call to one node after another until the leader of every shard has applied it. */
  public CompletionStage<Void> send(ShardCall call) {
    Set<Integer> done = new ConcurrentSkipListSet<>();
    return retries.idempotent((address, limit) ->
        views
            .refresh()
            .thenCompose(view -> call.send(address, shardsOtherThan(done, view), limit))
            .thenAccept(adjusted -> done.addAll(adjusted.getShardsList()))
            // A split or merge may have added or removed shards meanwhile.
            .thenCompose(sent -> calls.latestCluster(address, limit))
            .thenApply(latest -> shardsOtherThan(done, new ClusterView(latest)))
            .thenAccept(left -> {
              if (!left.isEmpty()) {
                throw CapstanException.of(
                    Failure.UNAVAILABLE, "no leader was found for shards " + left);
              }
            }));
  }

  private static List<Integer> shardsOtherThan(Set<Integer> done, ClusterView view) {
    return view.shards().stream().map(Shard::getId).filter(id -> !done.contains(id)).toList();
  }
}
