package io.capstan.jepsen.store;

import io.capstan.client.shell.local.RegionLayout;
import java.util.Set;

/**
 * The nodes that a request must reach in a cluster with regions, in which every node has every
 * EVENTUAL row, and the voters of each STRONG shard are spread by region.
 */
public enum Reach {
  /** A majority of every shard's voters, on whichever nodes of their regions they are. */
  VOTERS,
  ONE,
  MAJORITY,
  LOCAL_MAJORITY,
  EACH_MAJORITY;

  /** Returns the number of voters of a shard. Followers read in one round trip only with three. */
  public static int voters(RegionLayout layout) {
    return Math.min(3, layout.nodeCount());
  }

  /** Returns true if the healthy nodes that a client in the region reaches certainly suffice. */
  public boolean isMet(RegionLayout layout, String region, Set<String> reached) {
    return switch (this) {
      case VOTERS -> 2 * votersLostMax(layout, reached) < voters(layout);
      case ONE -> !reached.isEmpty();
      case MAJORITY -> 2 * reached.size() > layout.nodeCount();
      case LOCAL_MAJORITY -> 2 * lost(layout, region, reached) < layout.nodesIn(region).size();
      case EACH_MAJORITY ->
          layout.regions().stream().allMatch(each -> LOCAL_MAJORITY.isMet(layout, each, reached));
    };
  }

  private static long votersLostMax(RegionLayout layout, Set<String> reached) {
    int perRegionMax = (voters(layout) - 1) / layout.regions().size() + 1;
    return layout.regions().stream()
        .mapToLong(region -> Math.min(perRegionMax, lost(layout, region, reached)))
        .sum();
  }

  private static long lost(RegionLayout layout, String region, Set<String> reached) {
    return layout.nodesIn(region).stream().filter(node -> !reached.contains(node)).count();
  }
}
