package io.capstan.ring;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The most even placement of the replicas of STRONG shards. A node holds only a few of them, so the
 * tolerance of {@link Rebalance} would leave some nodes with a third more load than their share.
 *
 * <p>The placement is a minimum-cost flow from shards through regions and zones to nodes. In order
 * of priority, it spreads each shard over the regions and their zones, makes replica counts
 * proportional to weights, and keeps replicas in place. A second flow picks each shard's first
 * replica, its intended leader, in the same way. Placing the result again changes nothing.
 */
public final class ShardPlacement {
  // Each cost exceeds any sum of the costs with a lower priority.
  private static final long MOVE_COST = 1;
  private static final long LOAD_COST = 10_000_000_000L;
  private static final long SHARED_ZONE_COST = 1_000_000_000_000_000L;

  private final MinCostFlow flow = new MinCostFlow();
  private final int sink = flow.addVertex();
  private final Map<Member, Integer> vertexOfNode = new LinkedHashMap<>();

  /** Creates a network that minimizes the sum of each node's squared load over its weight. */
  private ShardPlacement(Collection<Member> members, List<String> fixedLoad) {
    for (Member member : members.stream().sorted(Comparator.comparing(Member::id)).toList()) {
      int vertex = flow.addVertex();
      long unit = LOAD_COST / member.weight();
      long load = Collections.frequency(fixedLoad, member.id());
      flow.addEdge(vertex, sink, Integer.MAX_VALUE, unit * (2 * load + 1), 2 * unit);
      vertexOfNode.put(member, vertex);
    }
  }

  /**
   * Returns the replicas of each shard in {@code now}, with the intended leader first.
   *
   * @param members at least one node, with distinct ids
   * @param now the current replicas of the shards to place; an empty list for a new shard
   * @param fixed the replicas of other shards, which count as load but do not move
   * @param replication the number of replicas per shard, if there are enough members
   */
  public static List<PreferenceList> place(
      Collection<Member> members,
      List<PreferenceList> now,
      List<PreferenceList> fixed,
      int replication) {
    return place(
        members,
        now,
        fixed,
        RegionalPlacement.divide(members, replication, Comparator.naturalOrder()));
  }

  /**
   * Places the shards with the given number of replicas in each region, which must have as many
   * members. Only the total counts if a member has no region.
   */
  public static List<PreferenceList> place(
      Collection<Member> members,
      List<PreferenceList> now,
      List<PreferenceList> fixed,
      Map<String, Integer> counts) {
    List<List<String>> replicas =
        new ShardPlacement(members, fixed.stream().flatMap(list -> list.nodes().stream()).toList())
            .choose(
                now.stream().map(PreferenceList::nodes).toList(),
                counts.values().stream().mapToInt(Integer::intValue).sum(),
                RegionalPlacement.spansRegions(members) ? counts : Map.of(),
                (shard, node) -> true);
    List<List<String>> leaders =
        new ShardPlacement(members, fixed.stream().flatMap(list -> first(list).stream()).toList())
            .choose(
                now.stream().map(ShardPlacement::first).toList(),
                1,
                Map.of(),
                (shard, node) -> replicas.get(shard).contains(node));
    return IntStream.range(0, now.size())
        .mapToObj(i -> ordered(replicas.get(i), leaders.get(i), now.get(i).nodes()))
        .toList();
  }

  private static List<String> first(PreferenceList list) {
    return list.nodes().stream().limit(1).toList();
  }

  private static PreferenceList ordered(
      List<String> replicas, List<String> leader, List<String> before) {
    return new PreferenceList(
        Stream.of(leader, before, replicas)
            .flatMap(List::stream)
            .filter(replicas::contains)
            .distinct()
            .toList());
  }

  /** Chooses {@code count} eligible nodes for each shard, within the regions' quotas, if any. */
  private List<List<String>> choose(
      List<List<String>> now,
      int count,
      Map<String, Integer> quotas,
      BiPredicate<Integer, String> eligible) {
    List<Integer> vertices = new ArrayList<>();
    List<Map<String, MinCostFlow.Edge>> choices = new ArrayList<>();
    for (List<String> present : now) {
      int shard = vertices.size();
      vertices.add(flow.addVertex());
      choices.add(
          connect(vertices.get(shard), present, quotas, node -> eligible.test(shard, node)));
    }
    for (int vertex : vertices) {
      for (int i = 0; i < count; i++) {
        flow.send(vertex, sink);
      }
    }
    return choices.stream().map(ShardPlacement::chosen).toList();
  }

  private static List<String> chosen(Map<String, MinCostFlow.Edge> choices) {
    return choices.entrySet().stream()
        .filter(each -> each.getValue().isUsed())
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Connects a shard to the eligible nodes through their zones, and returns the edge to each. */
  private Map<String, MinCostFlow.Edge> connect(
      int shard, List<String> present, Map<String, Integer> quotas, Predicate<String> eligible) {
    Map<String, Integer> regions = new HashMap<>();
    Map<String, Integer> zones = new HashMap<>();
    Map<String, MinCostFlow.Edge> edges = new LinkedHashMap<>();
    vertexOfNode.forEach((member, vertex) -> {
      if (eligible.test(member.id())) {
        int parent =
            quotas.isEmpty()
                ? shard
                : regions.computeIfAbsent(
                    member.region(), name -> addRegion(shard, quotas.getOrDefault(name, 0)));
        int zone = zones.computeIfAbsent(parent + "/" + member.zone(), name -> addZone(parent));
        long cost = present.contains(member.id()) ? 0 : MOVE_COST;
        edges.put(member.id(), flow.addEdge(zone, vertex, 1, cost, 0));
      }
    });
    return edges;
  }

  private int addRegion(int shard, int quota) {
    int region = flow.addVertex();
    flow.addEdge(shard, region, quota, 0, 0);
    return region;
  }

  private int addZone(int parent) {
    int zone = flow.addVertex();
    flow.addEdge(parent, zone, Integer.MAX_VALUE, 0, SHARED_ZONE_COST);
    return zone;
  }
}
