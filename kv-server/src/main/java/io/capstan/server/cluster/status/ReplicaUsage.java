package io.capstan.server.cluster.status;

import io.capstan.protocol.FeedOptions;
import io.capstan.ring.ShardLayout;
import io.capstan.server.coordinator.admission.SliceLoad;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.ShardContents;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardUsage;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The size and load of this node's replicas of STRONG shards. Thread-safe. */
public final class ReplicaUsage {
  private final String self;
  private final Supplier<ClusterState> cluster;
  private final Supplier<RowStore> rows;
  private final SliceLoad load;

  public ReplicaUsage(
      String self, Supplier<ClusterState> cluster, Supplier<RowStore> rows, SliceLoad load) {
    this.self = self;
    this.cluster = cluster;
    this.rows = rows;
    this.load = load;
  }

  /** Returns a replica's size on disk, including deleted rows that await compaction. */
  long diskBytes(int shard) {
    List<Integer> keyspaces =
        cluster.get().metadata().getKeyspacesList().stream()
            .filter(keyspace -> keyspace.getMode() == Mode.MODE_STRONG)
            .map(Keyspace::getIncarnation)
            .toList();
    return ShardContents.diskBytes(rows.get(), new ShardKeys(shard), keyspaces);
  }

  /** Returns a replica's usage, which is zero if its shard has just been removed. */
  ShardUsage of(int id) {
    ClusterState state = cluster.get();
    Shard shard = state.layout().find(id);
    if (shard == null) {
      return ShardUsage.getDefaultInstance();
    }
    long pinned = liveBytes(state, id, ShardLayout::isPinned);
    long movable = liveBytes(state, id, Predicate.not(ShardLayout::isPinned));
    return load.of(state.layout(), shard).toBuilder()
        .setLiveBytes(pinned + movable)
        .setPinnedBytes(pinned)
        .setFeedBytes(feedBytes(state, id))
        .build();
  }

  private long feedBytes(ClusterState state, int shard) {
    List<KeyRange> ranges =
        state.metadata().getKeyspacesList().stream()
            .filter(FeedOptions::isOn)
            .map(keyspace -> KeyspaceRanges.feedInShard(keyspace, shard))
            .toList();
    return ranges.isEmpty() ? 0 : new NodeSpace.StoreRanges(rows.get(), ranges).usage().liveBytes();
  }

  private long liveBytes(ClusterState state, int shard, Predicate<Keyspace> included) {
    List<KeyRange> ranges =
        state.metadata().getKeyspacesList().stream()
            .filter(keyspace -> keyspace.getMode() == Mode.MODE_STRONG && included.test(keyspace))
            .flatMap(keyspace -> KeyspaceRanges.inShard(keyspace, shard))
            .toList();
    return new NodeSpace.StoreRanges(rows.get(), ranges).usage().liveBytes();
  }

  public void watch(Metrics metrics) {
    metrics.watchByShard(
        Metric.SHARD_LIVE,
        () -> byShard((state, shard) -> liveBytes(state, shard.getId(), keyspace -> true)));
    metrics.watchByShard(
        Metric.SHARD_REQUESTS,
        () ->
            byShard((state, shard) -> Math.round(load.of(state.layout(), shard).getRequestRate())));
  }

  private Map<String, Long> byShard(BiFunction<ClusterState, Shard, Long> value) {
    ClusterState state = cluster.get();
    return state.shards().stream()
        .filter(shard -> ClusterState.participates(shard, self))
        .collect(
            Collectors.toMap(
                shard -> Integer.toString(shard.getId()), shard -> value.apply(state, shard)));
  }
}
