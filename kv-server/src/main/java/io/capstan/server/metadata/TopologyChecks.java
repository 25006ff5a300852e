package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.ring.Member;
import io.capstan.ring.RegionalPlacement;
import io.capstan.util.Spelling;
import io.capstan.v1.Node;
import io.capstan.v1.Region;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The preconditions for changing the replica counts or the members of regions. Pure. */
final class TopologyChecks {
  private TopologyChecks() {}

  /** Returns the counts of all regions after a change, or throws if the cluster rules it out. */
  static Map<String, Integer> countsAfter(ClusterState state, List<Region> changes) {
    state.require(Feature.REGIONS);
    requireLabels(
        state.nodes().stream()
            .filter(node -> state.holdsShare(node) || state.holdsSlices(node.getId())));
    Map<String, Integer> counts = RegionCounts.of(state.metadata().getRegionsList());
    Set<String> named = new HashSet<>();
    for (Region change : changes) {
      requireKnown(state, change.getName());
      if (!named.add(change.getName())) {
        throw invalid("region '%s' is listed twice; give it one count".formatted(change.getName()));
      }
      requireNodes(state, change, counts.getOrDefault(change.getName(), 0));
      counts.put(change.getName(), change.getReplicas());
    }
    requireComplete(state, counts);
    ReplicationChecks.requireWritable(state, counts.values());
    return counts;
  }

  private static void requireLabels(Stream<Node> nodes) {
    List<String> unlabeled =
        nodes.filter(node -> node.getRegion().isEmpty()).map(Node::getId).toList();
    if (!unlabeled.isEmpty()) {
      throw invalid(
          "every node that holds data needs a region, but none is set for %s; run kv admin node region %s NAME"
              .formatted(String.join(", ", unlabeled), unlabeled.get(0)));
    }
  }

  private static void requireKnown(ClusterState state, String region) {
    List<String> known =
        state.nodes().stream()
            .map(Node::getRegion)
            .filter(name -> !name.isEmpty())
            .distinct()
            .sorted()
            .toList();
    if (!known.contains(region)) {
      throw invalid(
          "no node is in region '%s'%s (the regions are %s)"
              .formatted(
                  region,
                  Spelling.nearest(region, known)
                      .map(name -> "; did you mean '" + name + "'?")
                      .orElse(""),
                  String.join(", ", known)));
    }
  }

  private static void requireNodes(ClusterState state, Region change, int before) {
    String region = change.getName();
    int count = change.getReplicas();
    if (count < 0 || count > ReplicationChecks.REPLICATION_MAX) {
      throw invalid(
          "region '%s' can have 0 to %d replicas, not %d"
              .formatted(region, ReplicationChecks.REPLICATION_MAX, count));
    }
    int holders = RegionalPlacement.within(region, Topology.holders(state)).size();
    if (count > Math.max(holders, before)) {
      String spares =
          state.nodes().stream()
              .filter(node -> node.getRegion().equals(region) && !state.holdsShare(node))
              .map(node -> " " + node.getId())
              .collect(Collectors.joining());
      throw invalid(
          "%s=%d needs as many nodes that hold data in that region, but it has %d; add nodes first (kv admin node add%s)"
              .formatted(region, count, holders, spares));
    }
  }

  /** Refuses to drop a region's replicas by omission, or to drop all replicas. */
  private static void requireComplete(ClusterState state, Map<String, Integer> counts) {
    for (Node node : state.nodes()) {
      if (!counts.containsKey(node.getRegion()) && state.holdsSlices(node.getId())) {
        throw invalid(
            "region '%s' has replicas but no count; list it too, as %s=0 if it should keep none"
                .formatted(node.getRegion(), node.getRegion()));
      }
    }
    if (counts.values().stream().allMatch(count -> count == 0)) {
      throw invalid("no region would have replicas; give at least one a count above 0");
    }
  }

  /**
   * Returns the nodes on which to place the slices. As with the replication factor, a region needs
   * all its nodes to grow, and shrinks to reachable ones.
   */
  static List<Member> usable(
      ClusterState state, Map<String, Integer> counts, Predicate<String> reachable) {
    Map<String, Integer> before = RegionCounts.of(state.metadata().getRegionsList());
    List<Member> usable = new ArrayList<>();
    counts.forEach((region, count) -> {
      List<Member> holders = RegionalPlacement.within(region, Topology.holders(state));
      int growth = count - before.getOrDefault(region, 0);
      usable.addAll(
          growth == 0
              ? holders.stream()
                  .filter(node -> reachable.test(node.id()) || state.holdsSlices(node.id()))
                  .toList()
              : ReplicationChecks.live(holders, growth > 0 ? holders.size() : count, reachable));
    });
    return usable;
  }

  /** Throws unless the changed members, and the resulting holders, suit the cluster's regions. */
  static void requireValid(ClusterState state, List<Node> changed, List<Member> holders) {
    changed.forEach(node -> requireRelabelable(state, node));
    if (Topology.isLabeled(state)) {
      requireLabels(changed.stream().filter(state::holdsShare));
    }
    for (Region region : state.metadata().getRegionsList()) {
      String name = region.getName();
      int before = RegionalPlacement.within(name, Topology.holders(state)).size();
      int left = RegionalPlacement.within(name, holders).size();
      if (left < Math.min(region.getReplicas(), before)) {
        throw invalid(
            "region '%s' would have too few nodes for its replicas (%d for %d); first add a node there, or run kv admin replication %s=%d"
                .formatted(name, left, region.getReplicas(), name, left));
      }
    }
  }

  /** Keeps replicas in their region, whose local majorities would otherwise stop intersecting. */
  private static void requireRelabelable(ClusterState state, Node node) {
    String id = node.getId();
    if (!node.getRegion().equals(state.regionOf(id))) {
      state.require(Feature.REGIONS);
      if (state.hasRegions() && state.holdsSlices(id)) {
        throw invalid(
            "node '%s' holds replicas for region '%s'; drain it before you change its region (kv admin node drain %s)"
                .formatted(id, state.regionOf(id), id));
      }
    }
  }

  private static CapstanException invalid(String message) {
    return CapstanException.of(Failure.INVALID_ARGUMENT, message);
  }
}
