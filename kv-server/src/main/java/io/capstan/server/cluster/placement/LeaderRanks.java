package io.capstan.server.cluster.placement;

import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Shard;
import java.util.Comparator;
import java.util.List;

/** The order in which the operator prefers nodes as leaders. Pure. */
public record LeaderRanks(ClusterState state) {
  /** Returns the position of a node's region in the preference. Unlisted regions share the last. */
  public int of(String node) {
    List<String> regions = state.metadata().getLeaderRegionsList();
    int position = regions.indexOf(state.regionOf(node));
    return position < 0 ? regions.size() : position;
  }

  /**
   * Returns the replicas that outrank a leader and are to stay, best first. There are none while
   * the group migrates slices or changes its voters.
   */
  List<String> betterThan(String leader, Shard group) {
    if (group.getNextReplicasCount() > 0 || LeaderLoads.isMigrating(state, group.getLineage())) {
      return List.of();
    }
    List<String> planned = group.getPlannedReplicasList();
    return group.getReplicasList().stream()
        .filter(node -> of(node) < of(leader) && (planned.isEmpty() || planned.contains(node)))
        .sorted(Comparator.comparingInt(this::of))
        .toList();
  }
}
