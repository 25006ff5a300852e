package io.capstan.jepsen.run;

import io.capstan.client.shell.local.RegionLayout;
import io.capstan.jepsen.checker.liveness.Liveness;
import io.capstan.jepsen.checker.liveness.LivenessVerdict;
import io.capstan.jepsen.checker.liveness.Stall;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.store.Reach;
import io.capstan.jepsen.store.capstan.Regions;
import io.capstan.jepsen.workload.Lane;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The liveness check of a cluster with regions. A request must be served wherever its {@link Reach}
 * is met, which for a local quorum includes a region that is cut off.
 */
record RegionalLiveness(RegionLayout layout, FaultPhases phases, List<Stall> stalls) {
  Liveness.Result check(
      Lane lane, List<Operation> load, List<Injection> faults, long fromNanos, long untilNanos) {
    boolean roams = roams(load);
    Reach ofReads = Regions.ofReads(lane, roams);
    Reach ofWrites = Regions.ofWrites(lane, roams);
    List<Liveness.Result> results = new ArrayList<>();
    for (Reach reach : EnumSet.of(ofReads, ofWrites)) {
      List<Operation> requests =
          load.stream()
              .filter(
                  one -> reach == (one.invoke().operation().equals("read") ? ofReads : ofWrites))
              .toList();
      results.add(
          Liveness.check(
              requests,
              phases.of(faults, fromNanos, untilNanos, fault -> available(reach, fault)),
              stalls));
    }
    results.sort(Comparator.comparing(Liveness.Result::longestOutage).reversed());
    return new Liveness.Result(
        LivenessVerdict.worst(results.stream().map(Liveness.Result::finding).toList()),
        results.get(0).longestOutage());
  }

  private boolean roams(List<Operation> load) {
    Map<Integer, String> homes = new HashMap<>();
    for (Operation request : load) {
      String region = layout.regionOf(request.invoke().node());
      if (!homes.computeIfAbsent(request.invoke().process(), added -> region).equals(region)) {
        return true;
      }
    }
    return false;
  }

  /** Returns the nodes whose clients must be served during a fault. */
  Set<String> available(Reach reach, Injection fault) {
    // If no group is separated from the others, a leader can keep a majority beyond a client's
    // reach.
    if (reach == Reach.VOTERS && fault.sides().size() == 1) {
      return Set.of();
    }
    return phases.nodes().stream()
        .filter(node -> phases.failsOver() || !fault.nodes().contains(node))
        .filter(node ->
            victims(fault)
                .allMatch(
                    down -> reach.isMet(layout, layout.regionOf(node), reached(node, fault, down))))
        .collect(Collectors.toSet());
  }

  /**
   * Returns the possible sets of faulty nodes. An interrupted migration does not name its victim.
   */
  private Stream<Set<String>> victims(Injection fault) {
    return fault.fault().endsWith("-kill")
        ? phases.nodes().stream().map(Set::of)
        : Stream.of(fault.nodes());
  }

  private Set<String> reached(String node, Injection fault, Set<String> down) {
    return fault.sides().stream()
        .filter(side -> side.contains(node))
        .findAny()
        .orElse(phases.nodes())
        .stream()
        .filter(other -> !down.contains(other) && !isCut(node, other, fault))
        .collect(Collectors.toSet());
  }

  private static boolean isCut(String node, String other, Injection fault) {
    return !fault.sides().isEmpty()
        && !node.equals(other)
        && !Collections.disjoint(fault.links(), Link.around(node, List.of(other)));
  }
}
