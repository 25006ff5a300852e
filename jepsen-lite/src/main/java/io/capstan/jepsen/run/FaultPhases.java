package io.capstan.jepsen.run;

import io.capstan.jepsen.checker.liveness.Liveness;
import io.capstan.jepsen.checker.liveness.Phase;
import io.capstan.jepsen.nemesis.Faults;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.nemesis.StallFault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * The division of a run into phases, each with the clients that can reach a healthy majority.
 *
 * @param nodes the nodes that hold replicas
 * @param failsOver whether a client uses other nodes when its own is faulty
 * @param timeout the request timeout
 */
record FaultPhases(Set<String> nodes, boolean failsOver, Duration timeout) {
  /** Faults that lose messages everywhere, or take down nodes that the injection does not name. */
  private static final Set<String> UNJUDGED =
      Set.of(
          "loss",
          "log-damage",
          "name-lost",
          "switch",
          "split-retry",
          "merge-retry",
          "replication-kill",
          "replication-partition");

  /** Returns the longest outage that is allowed during a fault. */
  static Duration bound(String fault) {
    return slowsAllDisks(fault) ? StallFault.SLOW_REQUEST_MAX : Liveness.BOUND;
  }

  private static boolean slowsAllDisks(String fault) {
    return fault.equals(StallFault.DISK_VERY_SLOW_ALL.word());
  }

  /** Returns the phases between two times. They end early with a fault that did not heal. */
  List<Phase> of(List<Injection> faults, long fromNanos, long untilNanos) {
    return of(faults, fromNanos, untilNanos, this::withMajority);
  }

  /** Returns the phases, given the nodes whose clients reach enough replicas during a fault. */
  List<Phase> of(
      List<Injection> faults,
      long fromNanos,
      long untilNanos,
      Function<Injection, Set<String>> available) {
    List<Phase> phases = new ArrayList<>();
    String calm = "before any fault";
    long from = fromNanos;
    boolean rebuilding = false;
    for (Injection fault : faults) {
      long injected = Math.max(from, fault.injectedNanos());
      phases.add(new Phase(calm, from, injected, nodes, Liveness.BOUND));
      String name = "%s (%s)".formatted(fault.fault(), fault.what());
      Set<String> served = rebuilding ? Set.of() : nodesToServe(fault, available);
      long ended = Math.max(injected, fault.endedNanos());
      phases.add(new Phase("during " + name, injected, ended, served, bound(fault.fault())));
      if (fault.healedNanos().isEmpty()) {
        return phases;
      }
      from = Math.max(ended, fault.healedNanos().getAsLong());
      phases.add(new Phase("during " + name, ended, from, served, bound(fault.fault())));
      calm = "after " + name;
      // A node that lost data may not count toward a majority yet when the next fault begins.
      rebuilding = Faults.isDataLossFault(fault.fault());
    }
    phases.add(new Phase(calm, from, Math.max(from, untilNanos), nodes, Liveness.BOUND));
    return phases;
  }

  /** Returns the nodes whose clients must be served during a fault. */
  private Set<String> nodesToServe(Injection fault, Function<Injection, Set<String>> available) {
    if (slowsAllDisks(fault.fault())) {
      return timeout.compareTo(StallFault.SLOW_REQUEST_MAX) >= 0 ? nodes : Set.of();
    }
    boolean unjudged =
        UNJUDGED.contains(fault.fault()) || (!failsOver && fault.fault().endsWith("-kill"));
    return unjudged ? Set.of() : available.apply(fault);
  }

  private Set<String> withMajority(Injection fault) {
    // With a single side, links are cut but no group of nodes is separated from the others.
    if (fault.sides().size() == 1) {
      return Set.of();
    }
    Set<String> connected = new HashSet<>(fault.sides().isEmpty() ? nodes : fault.sides().get(0));
    connected.retainAll(nodes);
    Set<String> healthy = new HashSet<>(connected);
    healthy.removeAll(fault.nodes());
    if (healthy.size() <= nodes.size() / 2) {
      return Set.of();
    }
    return failsOver ? connected : healthy;
  }
}
