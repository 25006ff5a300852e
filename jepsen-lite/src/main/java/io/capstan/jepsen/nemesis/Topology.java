package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.store.ScalingFault;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Computes the links to cut for each partition shape.
 *
 * @param nodes node ids, in the order in which a partition assigns them
 */
record Topology(List<String> nodes) {
  private static final Map<String, Integer> LEAST_NODES =
      Map.ofEntries(
          Map.entry("partition-one", 2),
          Map.entry("partition-leader", 2),
          Map.entry("partition-halves", 2),
          Map.entry("partition-one-way", 2),
          Map.entry("partition-bridge", 3),
          Map.entry("partition-ring", 5),
          Map.entry("log-damage", 3),
          Map.entry("name-lost", 3),
          Map.entry("drain", 3),
          Map.entry("disk-lost", 3),
          Map.entry("weight", 3),
          Map.entry("switch", 3),
          Map.entry("rejoin", 3),
          Map.entry("address", 2));

  Topology {
    nodes = List.copyOf(nodes);
  }

  static int leastNodes(String fault) {
    return ScalingFault.of(fault).filter(each -> each.hitsNode() || !each.migrates()).isPresent()
        ? 3
        : LEAST_NODES.getOrDefault(fault, 1);
  }

  /** Returns all links between two groups, in both directions. */
  Set<Link> between(List<String> some, List<String> others) {
    Set<Link> links = new HashSet<>();
    some.forEach(one -> links.addAll(Link.around(one, others)));
    return links;
  }

  /** Returns the links that isolate the first node. */
  Set<Link> one() {
    return between(nodes.subList(0, 1), nodes.subList(1, nodes.size()));
  }

  /** Returns the links between the first (smaller) half and the second half. */
  Set<Link> halves() {
    int half = nodes.size() / 2;
    return between(nodes.subList(0, half), nodes.subList(half, nodes.size()));
  }

  /** Returns the links to cut so that two halves are connected only through the last node. */
  Set<Link> bridge() {
    int half = nodes.size() / 2;
    return between(nodes.subList(0, half), nodes.subList(half, nodes.size() - 1));
  }

  /** Returns the links to cut so that each node in a ring is part of a different majority. */
  Set<Link> ring() {
    int reach = (nodes.size() / 2 + 1) / 2;
    Set<Link> links = new HashSet<>();
    for (int from = 0; from < nodes.size(); from++) {
      for (int to = 0; to < nodes.size(); to++) {
        int ahead = Math.floorMod(to - from, nodes.size());
        if (Math.min(ahead, nodes.size() - ahead) > reach) {
          links.add(new Link(nodes.get(from), nodes.get(to)));
        }
      }
    }
    return links;
  }

  /**
   * Returns the groups of nodes that are connected, directly or indirectly, by links open in both
   * directions.
   *
   * @return the groups, largest first; ties are ordered alphabetically by first node
   */
  static List<Set<String>> sides(List<String> nodes, Set<Link> cut) {
    Set<String> left = new TreeSet<>(nodes);
    List<Set<String>> sides = new ArrayList<>();
    while (!left.isEmpty()) {
      Set<String> side = reached(left.iterator().next(), left, cut);
      left.removeAll(side);
      sides.add(side);
    }
    sides.sort(Comparator.comparingInt((Set<String> side) -> side.size()).reversed());
    return sides;
  }

  private static Set<String> reached(String from, Set<String> among, Set<Link> cut) {
    Set<String> reached = new TreeSet<>(Set.of(from));
    Deque<String> toVisit = new ArrayDeque<>(reached);
    while (!toVisit.isEmpty()) {
      String node = toVisit.remove();
      for (String other : among) {
        boolean open =
            !other.equals(node)
                && !cut.contains(new Link(node, other))
                && !cut.contains(new Link(other, node));
        if (open && reached.add(other)) {
          toVisit.add(other);
        }
      }
    }
    return reached;
  }
}
