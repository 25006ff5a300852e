package io.capstan.server.metadata;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.v1.Node;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The regions of a cluster with counts after a recovery. A surviving region keeps its count, and
 * reaches it again as nodes are added. Pure.
 */
public final class RecoveredRegions {
  private static final String DEFAULT_REGION = "default";

  private RecoveredRegions() {}

  /**
   * Assigns the survivors a region if none has one. They are spares, so no replica changes region.
   */
  public static void label(ClusterMetadata.Builder state, Set<String> alive) {
    List<Node.Builder> survivors =
        state.getNodesBuilderList().stream().filter(node -> alive.contains(node.getId())).toList();
    if (state.getRegionsCount() > 0
        && survivors.stream().allMatch(node -> node.getRegion().isEmpty())) {
      survivors.forEach(node -> node.setRegion(DEFAULT_REGION));
    }
  }

  /**
   * Retires the regions without holders, and marks those that lack a slice as filling. If no region
   * with a count survives, the holders' regions get the replication factor.
   */
  public static ClusterMetadata recount(
      ClusterState state, Collection<String> holders, Set<String> alive) {
    if (!state.hasRegions()) {
      return state.metadata();
    }
    List<String> surviving = holders.stream().map(state::regionOf).toList();
    Map<String, Integer> counts = RegionCounts.of(state.metadata().getRegionsList());
    counts.replaceAll((region, count) -> surviving.contains(region) ? count : 0);
    if (counts.values().stream().allMatch(count -> count == 0)) {
      surviving.forEach(region -> counts.put(region, state.metadata().getReplication()));
    }
    alive.stream()
        .filter(state::holdsSlices)
        .forEach(node -> counts.putIfAbsent(state.regionOf(node), 0));
    ClusterMetadata.Builder after = state.metadata().toBuilder();
    RegionCounts.change(after, RegionCounts.toRegions(counts));
    after.getRegionsBuilderList().stream()
        .filter(region -> region.getReplicas() > 0 && lacksSlice(state, region.getName(), alive))
        .forEach(region -> region.setFilling(true));
    return after.build();
  }

  private static boolean lacksSlice(ClusterState state, String region, Set<String> alive) {
    return state.metadata().getSlicesList().stream()
        .map(slice -> RegionCounts.within(state, region, new SliceHolders(slice).read()))
        .anyMatch(replicas -> Collections.disjoint(replicas, alive));
  }
}
