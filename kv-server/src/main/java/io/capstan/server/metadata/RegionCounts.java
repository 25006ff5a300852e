package io.capstan.server.metadata;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.v1.Region;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The replica counts of regions, and their transitions from filling to serving to retired. Sessions
 * rely on these rules (protocols/regions.md Q18). Pure.
 */
public final class RegionCounts {
  private RegionCounts() {}

  /** Returns a mutable map of the counts, sorted by region. */
  public static Map<String, Integer> of(List<Region> regions) {
    Map<String, Integer> counts = new TreeMap<>();
    regions.forEach(region -> counts.put(region.getName(), region.getReplicas()));
    return counts;
  }

  public static List<Region> toRegions(Map<String, Integer> counts) {
    return new TreeMap<>(counts)
        .entrySet().stream()
            .map(count ->
                Region.newBuilder().setName(count.getKey()).setReplicas(count.getValue()).build())
            .toList();
  }

  /** Sets the counts of some regions. Those that are new, or were retired, start filling. */
  static void change(ClusterMetadata.Builder state, List<Region> changes) {
    Map<String, Region> regions = new TreeMap<>();
    state.getRegionsList().forEach(region -> regions.put(region.getName(), region));
    for (Region change : changes) {
      Region before = regions.get(change.getName());
      boolean filling =
          before == null
              || before.getFilling()
              || (before.getReplicas() == 0 && change.getReplicas() > 0);
      regions.put(change.getName(), change.toBuilder().setFilling(filling).build());
    }
    state.clearRegions().addAllRegions(regions.values());
  }

  /** Opens the regions that have been filled, and removes the retired ones that are empty. */
  static ClusterMetadata settle(ClusterMetadata metadata) {
    if (metadata.getRegionsCount() == 0) {
      return metadata;
    }
    ClusterState state = new ClusterState(metadata);
    // A step that began before the first counts may still swap replicas across regions.
    boolean mayOpen =
        !state.slicesAreMoving()
            || metadata.getRegionsList().stream().anyMatch(region -> !region.getFilling());
    ClusterMetadata.Builder after = metadata.toBuilder().clearRegions();
    for (Region region : metadata.getRegionsList()) {
      if (region.getReplicas() > 0 || hasReplicas(state, region.getName())) {
        boolean filling =
            region.getFilling() && !(mayOpen && hasReachedPlan(state, region.getName()));
        after.addRegions(region.toBuilder().setFilling(filling));
      }
    }
    return after.build();
  }

  private static boolean hasReplicas(ClusterState state, String region) {
    return state.nodes().stream()
        .anyMatch(node -> node.getRegion().equals(region) && state.holdsSlices(node.getId()));
  }

  private static boolean hasReachedPlan(ClusterState state, String region) {
    return state.metadata().getSlicesList().stream()
        .allMatch(slice ->
            Stream.of(slice.getNextReplicasList(), slice.getPlannedReplicasList())
                .filter(nodes -> !nodes.isEmpty())
                .allMatch(nodes ->
                    GroupTransition.isSame(
                        within(state, region, nodes),
                        within(state, region, slice.getReplicasList()))));
  }

  static List<String> within(ClusterState state, String region, List<String> nodes) {
    return nodes.stream().filter(node -> state.regionOf(node).equals(region)).toList();
  }
}
