package io.capstan.server.cluster.resharding;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ShardChange;
import io.capstan.ring.Member;
import io.capstan.ring.PreferenceList;
import io.capstan.ring.Resharding;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.ShardPlacement;
import io.capstan.ring.SliceRanges;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.ShardTransition;
import io.capstan.server.metadata.Topology;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The pure planner of splits, merges and rebalances. Confined to one call of {@link #plan}. */
final class ShardPlanner {
  private static final PreferenceList UNPLACED = new PreferenceList(List.of());

  private final ClusterState state;
  private final List<Member> holders;
  private final ShardChange.Plan.Builder change = ShardChange.Plan.newBuilder();
  private final Map<Integer, List<String>> moved = new TreeMap<>();

  private ShardPlanner(ClusterState state) {
    this.state = state;
    this.holders = Topology.shardHolders(state);
  }

  /**
   * Plans a split, merge or rebalance.
   *
   * @throws CapstanException if the request is invalid, or the metadata would refuse the plan
   */
  static ShardPlan plan(ClusterState state, ChangeShardsRequest request) {
    ShardPlanner planner = new ShardPlanner(state);
    planner
        .change
        .setEpoch(state.epoch())
        .addAllPin(request.getPinList().stream().distinct().toList());
    // Unfinished migrations and invalid pins are reported first, because they explain other errors.
    ShardTransition.outcome(state, planner.change.build());
    switch (request.getChangeCase()) {
      case SPLIT -> planner.split(request.getSplit());
      case MERGE -> planner.merge(request.getMerge());
      case REBALANCE -> planner.rebalance(request.getRebalance().getShards());
      case CANCEL, POLICY, CHANGE_NOT_SET ->
          throw invalid("the request must set one of split, merge, rebalance, cancel and policy");
    }
    ShardChange.Plan change = planner.change.build();
    return new ShardPlan(state, change, planner.moved, ShardTransition.outcome(state, change));
  }

  private void split(ChangeShardsRequest.Split split) {
    SliceRange slices = slicesOf(split.getShard());
    SliceRange upper = SliceRanges.between(splitPoint(split, slices), SliceRanges.end(slices));
    List<Integer> empty =
        state.shards().stream().filter(shard -> shard.getSlices() == 0).map(Shard::getId).toList();
    int target = Resharding.reuse(state.layout(), empty, upper).orElse(state.nextShard());
    if (target == state.nextShard()) {
      place(List.of(target), state.shards().stream().map(Topology::destination).toList());
    }
    change.addMigrations(Resharding.migration(split.getShard(), target, upper));
  }

  private static int splitPoint(ChangeShardsRequest.Split split, SliceRange slices) {
    if (slices.getCount() == 1) {
      throw invalid(
          "shard %d holds only slice %d, and a slice cannot be split"
              .formatted(split.getShard(), slices.getFirst()));
    }
    int at =
        split.getAtSlice() == 0 ? slices.getFirst() + slices.getCount() / 2 : split.getAtSlice();
    if (at <= slices.getFirst() || at >= SliceRanges.end(slices)) {
      throw invalid(
          "shard %d cannot be split at slice %s; choose a slice from %d to %d"
              .formatted(
                  split.getShard(),
                  Integer.toUnsignedString(at),
                  slices.getFirst() + 1,
                  SliceRanges.end(slices) - 1));
    }
    return at;
  }

  private void merge(ChangeShardsRequest.Merge merge) {
    int target = Math.min(merge.getShard(), merge.getOther());
    int source = Math.max(merge.getShard(), merge.getOther());
    SliceRange kept = slicesOf(target);
    SliceRange slices = slicesOf(source);
    if (source == target) {
      throw invalid(
          "shard %d cannot be merged with itself; name two adjacent shards".formatted(source));
    }
    if (!SliceRanges.canAdd(kept, slices)) {
      throw invalid(
          "shards %d (slices %s) and %d (slices %s) are not adjacent; kv admin shard list shows the shards in slice order"
              .formatted(target, SliceRanges.format(kept), source, SliceRanges.format(slices)));
    }
    change.addMigrations(Resharding.migration(source, target, slices));
  }

  private void rebalance(int requested) {
    if (requested < 0 || requested > ShardLayout.SHARDS_MAX) {
      throw invalid(
          "a cluster has 1 to %d shards, not %s"
              .formatted(ShardLayout.SHARDS_MAX, Integer.toUnsignedString(requested)));
    }
    int count = requested == 0 ? Resharding.defaultShards(holders.size()) : requested;
    Resharding resharding = Resharding.to(count, state.layout(), state.nextShard());
    change.addAllMigrations(resharding.migrations());
    place(resharding.owners().stream().sorted().toList(), List.of());
  }

  /** Places the shards with the given ascending ids, and creates those that do not exist. */
  private void place(List<Integer> ids, List<PreferenceList> fixed) {
    List<PreferenceList> now =
        ids.stream()
            .map(id -> id < state.nextShard() ? Topology.destination(state.shard(id)) : UNPLACED)
            .toList();
    List<PreferenceList> placed =
        ShardPlacement.place(
            holders,
            now,
            fixed,
            Topology.voters(state, holders, state.metadata().getReplication()));
    for (int i = 0; i < ids.size(); i++) {
      if (ids.get(i) >= state.nextShard()) {
        change.addShardsBuilder().addAllReplicas(placed.get(i).nodes());
      } else if (!placed.get(i).equals(now.get(i))) {
        moved.put(ids.get(i), placed.get(i).nodes());
      }
    }
  }

  private SliceRange slicesOf(int shard) {
    SliceRange slices = SliceRanges.of(state.shard(shard));
    if (slices.getCount() == 0) {
      throw invalid(
          "shard %d has no slices; it is an initial shard, which remains for pinned keyspaces"
              .formatted(shard));
    }
    return slices;
  }

  private static CapstanException invalid(String message) {
    return CapstanException.of(Failure.INVALID_ARGUMENT, message);
  }
}
