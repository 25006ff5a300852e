package io.capstan.watch;

import io.capstan.v1.Region;
import io.capstan.v1.WatchPosition;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * The replicas whose merge feeds a watch reads (conflicts.md Q12). Every write reaches every
 * region, so a region with enough replicas to cover each other's gaps needs no distant feeds.
 *
 * @param region the region to which the watch is confined, or an empty string
 * @param resumed the nodes of the starting position, which may come from another region
 */
public record WatchedReplicas(String region, Set<String> resumed) {
  public static final WatchedReplicas ALL = new WatchedReplicas("", Set.of());

  private static final int LOCAL_MIN = 3;

  /** Returns the replicas for a caller in {@code region}, which may be empty. */
  public static WatchedReplicas of(String region, List<Region> counts, WatchPosition from) {
    return counts.stream()
            .anyMatch(each ->
                each.getName().equals(region)
                    && each.getReplicas() >= LOCAL_MIN
                    && !each.getFilling())
        ? new WatchedReplicas(region, Set.copyOf(from.getNodesMap().keySet()))
        : ALL;
  }

  /** Returns the watched ones of a slice's replicas, or all of them if it has left those. */
  public List<String> among(List<String> replicas, UnaryOperator<String> regionOf) {
    if (region.isEmpty()) {
      return replicas;
    }
    List<String> watched =
        replicas.stream()
            .filter(id -> resumed.contains(id) || regionOf.apply(id).equals(region))
            .toList();
    return watched.isEmpty() ? replicas : watched;
  }
}
