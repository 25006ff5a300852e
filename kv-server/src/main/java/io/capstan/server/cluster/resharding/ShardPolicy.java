package io.capstan.server.cluster.resharding;

import io.capstan.ring.Member;
import io.capstan.ring.Resharding;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.ShardUsages;
import io.capstan.server.config.ShardPolicyConfig;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.Topology;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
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
 * The pure decision whether to rebalance, split or merge shards. A condition must hold in every
 * sample.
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

  /** The limit for splits by size, which give up some throughput for faster snapshot transfers. */
  private static final int LARGE_SHARDS_PER_NODE = 4;

  /** The ratio of a shard's share to a node's fair share that justifies copying rows. */
  private static final double IMBALANCE = 1.5;

  /**
   * A shard is spread over idle nodes once it exceeds a split threshold divided by this. Below
   * that, commits across shards would cost more than the nodes add.
   */
  private static final int SPREAD_DIVISOR = 8;

  /** A change, and a description for the log. */
  record Decision(ChangeShardsRequest request, String description) {}

  Optional<Decision> decide() {
    List<Shard> shards = shardsWithSlices();
    List<Shard> divisible =
        shards.stream()
            .filter(shard -> shard.getSlices() > 1 && shards.size() < ShardLayout.SHARDS_MAX)
            .toList();
    int nodes = holders().size();
    boolean scalesOut = scalesOut();
    int largeMax = scalesOut ? LARGE_SHARDS_PER_NODE * nodes : nodes;
    int busyMax = BUSY_SHARDS_PER_NODE * nodes;
    // Merges stop where splits by load do, so a daily load cycle cannot alternate between them.
    int mergedMin = Math.max(scalesOut ? busyMax : nodes, state.layout().initialCount());
    return spread(shards)
        .or(() -> shards.size() < largeMax ? splitLargest(divisible) : Optional.empty())
        .or(() -> scalesOut && shards.size() < busyMax ? splitBusiest(divisible) : Optional.empty())
        .or(() -> shards.size() > mergedMin ? mergeSmall(shards) : Optional.empty());
  }

  /** Explains why {@link #decide} returns nothing. */
  String reasonToWait() {
    return hasSpareNodes(shardsWithSlices())
        ? "no change is due; rebalancing to %d shards waits until a shard exceeds %d MiB or %d requests per second"
            .formatted(spreadCount(), Math.max(1, spreadBytes() >> 20), spreadRate())
        : "no change is due for the current nodes, shard sizes and load";
  }

  private List<Shard> shardsWithSlices() {
    return state.layout().parts(Keyspace.getDefaultInstance()).stream()
        .map(ShardLayout.Part::shard)
        .toList();
  }

  /**
   * Returns false if every node replicates every shard, so that more shards only shrink batches.
   */
  private boolean scalesOut() {
    return holders().size() > state.metadata().getReplication();
  }

  private List<String> holders() {
    return Topology.shardHolders(state).stream().map(Member::id).toList();
  }

  /**
   * Rebalances to one shard per node if there are spare nodes, and enough data or load for them.
   */
  private Optional<Decision> spread(List<Shard> shards) {
    boolean isNeeded =
        highestAbove(spreadBytes(), shards, ShardUsages::movableBytes).isPresent()
            || highestAbove(spreadRate(), shards, ShardPolicy::divisibleRate).isPresent();
    if (!isNeeded || !hasSpareNodes(shards)) {
      return Optional.empty();
    }
    var request = ChangeShardsRequest.newBuilder();
    request.getRebalanceBuilder().setShards(spreadCount());
    return Optional.of(
        new Decision(
            request.build(), "rebalancing to %d shards to use all nodes".formatted(spreadCount())));
  }

  private int spreadCount() {
    return Resharding.defaultShards(holders().size());
  }

  private long spreadBytes() {
    return config.splitBytes() / SPREAD_DIVISOR;
  }

  private long spreadRate() {
    return config.splitRate() / SPREAD_DIVISOR;
  }

  /** Returns true if the nodes clearly outnumber the shards, and a rebalance would use them. */
  private boolean hasSpareNodes(List<Shard> shards) {
    boolean usesAllNodes =
        shards.stream()
            .flatMap(shard -> shard.getReplicasList().stream())
            .toList()
            .containsAll(holders());
    boolean outnumbered =
        usesAllNodes ? spreadCount() >= IMBALANCE * shards.size() : spreadCount() > shards.size();
    return outnumbered && scalesOut() && hasMovableKeyspace();
  }

  private boolean hasMovableKeyspace() {
    return state.metadata().getKeyspacesList().stream()
        .anyMatch(each -> each.getMode() == Mode.MODE_STRONG && !ShardLayout.isPinned(each));
  }

  private Optional<Decision> splitLargest(List<Shard> shards) {
    return highestAbove(config.splitBytes(), shards, ShardUsages::movableBytes)
        .map(shard -> split(shard, 0, "shard-split-size"));
  }

  private Optional<Decision> splitBusiest(List<Shard> shards) {
    // A split gains nothing unless other nodes are less busy.
    double total =
        state.shards().stream()
            .mapToDouble(shard -> summarize(shard, ShardUsage::getRequestRate).getAverage())
            .sum();
    long threshold = Math.max(config.splitRate(), Math.round(IMBALANCE * total / holders().size()));
    return highestAbove(threshold, shards, ShardPolicy::divisibleRate)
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
        .filter(shard -> summarize(shard, measure).getMin() > (double) threshold)
        .max(Comparator.comparingDouble(shard -> summarize(shard, measure).getMin()));
  }

  /** Returns the slice at which a split divides the shard's load most evenly. */
  private int medianOfLoad(Shard shard) {
    double[] below = new double[shard.getSlices() + 1];
    for (int i = 0; i < shard.getSlices(); i++) {
      int slice = shard.getFirstSlice() + i;
      below[i + 1] =
          below[i] + summarize(shard, usage -> usage.getSliceRatesOrDefault(slice, 0)).getSum();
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
    return pair.stream().mapToDouble(shard -> summarize(shard, measure).getMax()).sum()
        < (double) threshold / HYSTERESIS;
  }

  /** Summarizes a measure over the samples. A missing report yields NaN, which passes no test. */
  private DoubleSummaryStatistics summarize(Shard shard, ToDoubleFunction<ShardUsage> measure) {
    return samples.stream()
        .map(sample -> sample.get(shard.getId()))
        .mapToDouble(usage -> usage == null ? Double.NaN : measure.applyAsDouble(usage))
        .summaryStatistics();
  }

  private static Decision split(Shard shard, int atSlice, String setting) {
    var request = ChangeShardsRequest.newBuilder();
    request.getSplitBuilder().setShard(shard.getId()).setAtSlice(atSlice);
    return new Decision(
        request.build(), "splitting shard %d, which exceeds %s".formatted(shard.getId(), setting));
  }

  private static Decision merge(int shard, int other) {
    var request = ChangeShardsRequest.newBuilder();
    request.getMergeBuilder().setShard(shard).setOther(other);
    return new Decision(
        request.build(),
        "merging shards %d and %d, which are small and idle".formatted(shard, other));
  }
}
