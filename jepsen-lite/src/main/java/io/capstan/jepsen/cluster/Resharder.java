package io.capstan.jepsen.cluster;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.ring.ShardLayout;
import io.capstan.runtime.Ticker;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.Migration;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;

/** An admin client that splits and merges shards, with retries. Thread-safe. */
public record Resharder(CapstanClient client) {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /** Returns the shards that have slices, in slice order. */
  public List<Shard> shards() {
    return withSlices(view());
  }

  /** Queues the migration of the upper half of a shard's slices to a new shard. */
  public void split(Shard shard) {
    ChangeShardsRequest.Builder request = ChangeShardsRequest.newBuilder();
    request.getSplitBuilder().setShard(shard.getId()).setAtSlice(splitPoint(shard));
    queue(request, shards().size() + 1);
  }

  /** Returns the first slice of the shard that {@link #split} creates. */
  public static int splitPoint(Shard shard) {
    return shard.getFirstSlice() + shard.getSlices() / 2;
  }

  /** Queues the merge of two adjacent shards. */
  public void merge(Shard shard, Shard other) {
    ChangeShardsRequest.Builder request = ChangeShardsRequest.newBuilder();
    request.getMergeBuilder().setShard(shard.getId()).setOther(other.getId());
    queue(request, shards().size() - 1);
  }

  /** Queues a rebalance to a different number of shards. */
  public void rebalance(int shards) {
    ChangeShardsRequest.Builder request = ChangeShardsRequest.newBuilder();
    request.getRebalanceBuilder().setShards(shards);
    queue(request, shards);
  }

  /** Rebalances a cluster with little data, and blocks until the migrations have finished. */
  public void rebalanceAndWait(int shards) {
    requireShardCount(shards);
    Duration limit = Duration.ofMinutes(Math.max(shards, shards().size()));
    rebalance(shards);
    await(shards, limit);
  }

  /** Throws {@link IllegalArgumentException} unless a cluster can have this many shards. */
  public static void requireShardCount(int shards) {
    if (shards < 1 || shards > ShardLayout.SHARDS_MAX) {
      throw new IllegalArgumentException(
          "a cluster has 1 to %d shards, not %d".formatted(ShardLayout.SHARDS_MAX, shards));
    }
  }

  /** Sends the request, and repeats it only if a failed attempt turns out to have had no effect. */
  private void queue(ChangeShardsRequest.Builder request, int shardsAfter) {
    var unused =
        Retried.get(
            "the change to " + shardsAfter + " shards is queued",
            () -> {
              ClusterView view = view();
              return view.toProto().getMigrationsCount() > 0
                      || withSlices(view).size() == shardsAfter
                  ? view.epoch()
                  : client
                      .admin()
                      .changeShards(request.build())
                      .toCompletableFuture()
                      .join()
                      .getEpoch();
            });
  }

  /** Blocks until all migrations have finished, and this many shards have slices. */
  public void await(int shards, Duration limit) {
    var unused =
        new Await(Ticker.system(), POLL_INTERVAL)
            .until(
                () ->
                    "there are %d shards; %d migrations are unfinished"
                        .formatted(shards, migrations().size()),
                limit,
                () -> {
                  ClusterView view = view();
                  return view.toProto().getMigrationsCount() == 0
                      && withSlices(view).size() == shards;
                });
  }

  /** Returns the unfinished migrations, of which the first is running. */
  public List<Migration> migrations() {
    return view().toProto().getMigrationsList();
  }

  /** Returns the latest metadata. */
  public ClusterView view() {
    return Retried.get(
        "the cluster view is available",
        () -> client.admin().latestCluster().toCompletableFuture().join());
  }

  private static List<Shard> withSlices(ClusterView view) {
    return view.shards().stream()
        .filter(shard -> shard.getSlices() > 0)
        .sorted(Comparator.comparingInt(Shard::getFirstSlice))
        .toList();
  }
}
