package io.capstan.client.shell.plan;

import io.capstan.ring.Member;
import io.capstan.ring.Placement;
import io.capstan.ring.PreferenceList;
import io.capstan.ring.Rebalance;
import io.capstan.ring.RegionalPlacement;
import io.capstan.ring.Ring;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** The regions of a simulated cluster and the zones in each, which get its nodes in turn. */
record Sites(int regions, int zones) {
  static final int REGIONS_MAX = 16;

  List<Member> members(int nodes, int weight) {
    return IntStream.range(0, nodes)
        .mapToObj(i ->
            new Member(
                "n" + (i + 1),
                "z" + i / regions % zones,
                weight,
                regions == 1 ? "" : "r" + i % regions))
        .toList();
  }

  /** Returns the replicas of each slice, with up to {@code replicas} in every region. */
  List<PreferenceList> place(List<Member> members, int slices, int replicas) {
    Map<String, Integer> counts = counts(members, replicas);
    return regions == 1
        ? Placement.compute(members, slices, replicas, 0)
        : RegionalPlacement.compute(Ring.of(members, 0), slices, slice -> counts);
  }

  Rebalance.Plan rebalance(List<Member> members, List<PreferenceList> now, int replicas) {
    Map<String, Integer> counts = counts(members, replicas);
    return regions == 1
        ? Rebalance.plan(members, now, replicas)
        : RegionalPlacement.rebalance(members, now, slice -> counts);
  }

  private static Map<String, Integer> counts(List<Member> members, int replicas) {
    Map<String, Integer> counts = new TreeMap<>();
    members.forEach(member -> counts.put(member.region(), replicas));
    return counts;
  }
}
