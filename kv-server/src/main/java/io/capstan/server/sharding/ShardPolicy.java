package io.capstan.server.sharding;

import io.capstan.ring.ShardLayout;
import io.capstan.ring.ShardUsages;
import io.capstan.server.config.ShardPolicyConfig;
import io.capstan.server.membership.ClusterState;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardUsage;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * The pure decision whether to split or merge a shard. A condition must hold in every sample.
 *
 * @param samples the usage of each shard by id, measured at least once in the current layout
 */
record ShardPolicy(
    ShardPolicyConfig config, ClusterState state, List<Map<Integer, ShardUsage>> samples) {
  /**
   * A merged shard stays below the split thresholds divided by this, which prevents oscillation.
   */
  private static final int HYSTERESIS = 4;

  /** With this many shards per node, further splits would shrink batches and add no capacity. */
  private static final int BUSY_SHARDS_PER_NODE = 2;

  /** A change, and a description for the log. */
  record Decision(ChangeShardsRequest request, String description) {}

  Optional<Decision> decide() {
    List<Shard> shards =
        state.layout().parts(Keyspace.getDefaultInstance()).stream()
            .map(ShardLayout.Part::shard)
            .toList();
    long nodes = state.nodes().stream().filter(state::holdsShare).count();
    List<Shard> divisible =
        shards.stream()
            .filter(shard -> shard.getSlices() > 1 && shards.size() < ShardLayout.SHARDS_MAX)
            .toList();
    boolean mayAddLeaders = shards.size() < BUSY_SHARDS_PER_NODE * nodes;
    // Keeping one shard per node preserves an operator's rebalance while the cluster is idle.
    boolean mayMerge = shards.size() > Math.max(nodes, state.layout().initialCount());
    return splitLargest(divisible)
        .or(() -> mayAddLeaders ? splitBusiest(divisible) : Optional.empty())
        .or(() -> mayMerge ? mergeSmall(shards) : Optional.empty());
  }

  private Optional<Decision> splitLargest(List<Shard> shards) {
    return highestAbove(config.splitBytes(), shards, ShardUsages::movableBytes)
        .map(shard -> split(shard, 0, "shard-split-size"));
  }

  private Optional<Decision> splitBusiest(List<Shard> shards) {
    return highestAbove(config.splitRate(), shards, ShardPolicy::divisibleRate)
        .map(shard -> split(shard, medianOfLoad(shard), "shard-split-rate"));
  }

  /** Returns the unpinned load without the busiest slice, which no split can divide. */
  private static double divisibleRate(ShardUsage usage) {
    var rates =
        usage.getSliceRatesMap().values().stream().mapToDouble(rate -> rate).summaryStatistics();
    return rates.getCount() == 0 ? 0 : rates.getSum() - rates.getMax();
  }

  private Optional<Shard> highestAbove(
      long threshold, List<Shard> shards, ToDoubleFunction<ShardUsage> measure) {
    return shards.stream()
        .filter(shard -> over(shard, measure).getMin() > (double) threshold)
        .max(Comparator.comparingDouble(shard -> over(shard, measure).getMin()));
  }

  /** Returns the slice at which a split divides the shard's load most evenly. */
  private int medianOfLoad(Shard shard) {
    double[] below = new double[shard.getSlices() + 1];
    for (int i = 0; i < shard.getSlices(); i++) {
      int slice = shard.getFirstSlice() + i;
      below[i + 1] =
          below[i] + over(shard, usage -> usage.getSliceRatesOrDefault(slice, 0)).getSum();
    }
    double half = below[shard.getSlices()] / 2;
    return shard.getFirstSlice()
        + IntStream.range(1, shard.getSlices())
            .boxed()
            .min(Comparator.comparingDouble(i -> Math.abs(below[i] - half)))
            .orElseThrow();
  }

  private Optional<Decision> mergeSmall(List<Shard> shards) {
    return IntStream.range(1, shards.size())
        .mapToObj(i -> shards.subList(i - 1, i + 1))
        // Merging two initial shards would not remove a Raft group.
        .filter(pair -> !pair.stream().allMatch(shard -> state.layout().isInitial(shard.getId())))
        .filter(pair -> isFarBelow(config.splitBytes(), pair, ShardUsages::movableBytes))
        .filter(pair -> isFarBelow(config.splitRate(), pair, ShardUsage::getRequestRate))
        .min(Comparator.comparingInt(pair -> pair.get(0).getSlices() + pair.get(1).getSlices()))
        .map(pair -> merge(pair.get(0).getId(), pair.get(1).getId()));
  }

  private boolean isFarBelow(
      long threshold, List<Shard> pair, ToDoubleFunction<ShardUsage> measure) {
    return pair.stream().mapToDouble(shard -> over(shard, measure).getMax()).sum()
        < (double) threshold / HYSTERESIS;
  }

  /** Summarizes a measure over the samples. A missing report yields NaN, which passes no test. */
  private DoubleSummaryStatistics over(Shard shard, ToDoubleFunction<ShardUsage> measure) {
    return samples.stream()
        .map(sample -> sample.get(shard.getId()))
        .mapToDouble(usage -> usage == null ? Double.NaN : measure.applyAsDouble(usage))
        .summaryStatistics();
  }

  private static Decision split(Shard shard, int atSlice, String setting) {
    var request = ChangeShardsRequest.newBuilder();
    request.getSplitBuilder().setShard(shard.getId()).setAtSlice(atSlice);
    return new Decision(
        request.build(), "Splitting shard %d, which exceeds %s".formatted(shard.getId(), setting));
  }

  private static Decision merge(int shard, int other) {
    var request = ChangeShardsRequest.newBuilder();
    request.getMergeBuilder().setShard(shard).setOther(other);
    return new Decision(
        request.build(),
        "Merging shards %d and %d, which are small and idle".formatted(shard, other));
  }
}
