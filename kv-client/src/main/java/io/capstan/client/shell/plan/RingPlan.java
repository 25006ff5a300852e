package io.capstan.client.shell.plan;

import io.capstan.ring.Member;
import io.capstan.ring.PreferenceList;
import io.capstan.ring.Rebalance;
import io.capstan.ring.RegionalPlacement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

/**
 * The distribution of replicas over equally weighted nodes, before and after a membership change.
 *
 * @param moved the number of replicas that move to another node
 * @param leastMoved the minimum number of moves for an even placement: the larger of the joining
 *     nodes' share and the leaving nodes' replica count
 */
record RingPlan(Loads before, Loads after, long moved, long leastMoved) {
  /** The node count and the mean, minimum and maximum number of replicas per node. */
  record Loads(int nodes, double mean, long least, long most) {
    private static Loads of(List<PreferenceList> placement, List<Member> members) {
      Map<String, Long> loads = loads(placement);
      LongStream each = members.stream().mapToLong(node -> loads.getOrDefault(node.id(), 0L));
      var summary = each.summaryStatistics();
      return new Loads(members.size(), summary.getAverage(), summary.getMin(), summary.getMax());
    }
  }

  /** Places the slices, adds and removes nodes, and rebalances. Requires {@code remove < nodes}. */
  static RingPlan of(int nodes, Sites sites, int slices, int replicas, int add, int remove) {
    List<Member> members = sites.members(nodes + add, 1);
    List<Member> first = members.subList(0, nodes);
    List<Member> last = members.subList(remove, nodes + add);
    List<PreferenceList> before = sites.place(first, slices, replicas);
    Rebalance.Plan plan = sites.rebalance(last, before, replicas);
    Map<String, Long> loads = loads(before);
    long leaving =
        members.subList(0, remove).stream()
            .mapToLong(node -> loads.getOrDefault(node.id(), 0L))
            .sum();
    long joining = 0;
    for (String region : RegionalPlacement.regions(last)) {
      int size = RegionalPlacement.within(region, last).size();
      int added = RegionalPlacement.within(region, members.subList(nodes, nodes + add)).size();
      joining += (long) slices * Math.min(replicas, size) * added / size;
    }
    return new RingPlan(
        Loads.of(before, first),
        Loads.of(plan.placement(), last),
        plan.moves().size(),
        Math.max(leaving, joining));
  }

  private static Map<String, Long> loads(List<PreferenceList> placement) {
    Map<String, Long> loads = new HashMap<>();
    placement.forEach(list -> list.nodes().forEach(node -> loads.merge(node, 1L, Long::sum)));
    return loads;
  }
}
