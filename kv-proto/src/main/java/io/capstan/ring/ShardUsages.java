package io.capstan.ring;

import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.ShardStatus;
import io.capstan.v1.ShardUsage;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/** The size and load of whole shards, combined from the reports of their replicas. */
public final class ShardUsages {
  private ShardUsages() {}

  /** Returns each reported shard's usage by id: its largest replica, and the requests to all. */
  public static Map<Integer, ShardUsage> of(Collection<GetNodeStatusResponse> nodes) {
    Map<Integer, ShardUsage> shards = new TreeMap<>();
    for (GetNodeStatusResponse node : nodes) {
      node.getShardsList()
          .forEach(replica -> shards.merge(replica.getShard(), of(replica), ShardUsages::combine));
    }
    return shards;
  }

  /** Returns a replica's usage. Releases 1 and 2 report at most its size. */
  public static ShardUsage of(ShardStatus replica) {
    return replica.hasUsage()
        ? replica.getUsage()
        : ShardUsage.newBuilder().setLiveBytes(replica.getRowBytes()).build();
  }

  private static ShardUsage combine(ShardUsage a, ShardUsage b) {
    Map<Integer, Double> slices = new HashMap<>(a.getSliceRatesMap());
    b.getSliceRatesMap().forEach((slice, rate) -> slices.merge(slice, rate, Double::sum));
    ShardUsage larger = a.getLiveBytes() >= b.getLiveBytes() ? a : b;
    return larger.toBuilder()
        .setRequestRate(a.getRequestRate() + b.getRequestRate())
        .putAllSliceRates(slices)
        .build();
  }

  /** Returns the size of the rows that follow their slices in a split or merge. */
  public static long movableBytes(ShardUsage usage) {
    return usage.getLiveBytes() - usage.getPinnedBytes();
  }

  /** Returns the most that a migration of all slices copies, including change feeds. */
  public static long migratedBytes(ShardUsage usage) {
    return movableBytes(usage) + usage.getFeedBytes();
  }

  /** Returns the size of a new replica, including change feeds. */
  public static long replicaBytes(ShardUsage usage) {
    return usage.getLiveBytes() + usage.getFeedBytes();
  }
}
