package io.capstan.jepsen.run;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.nemesis.Faults;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.nemesis.Nemesis;
import io.capstan.jepsen.store.capstan.Regions;
import io.capstan.jepsen.workload.Lane;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * The check that a lane's history is conclusive: enough requests succeeded, each fault took effect
 * and healed, each leader fault caused a leader change, the replicas converged, and every final
 * read succeeded. With several regions, followers must have served STRONG reads.
 */
record ConclusivenessCheck(Plan plan, Sufficiency enough) {
  /** Checks all operations of a lane. Returns VALID, or UNKNOWN with the unmet conditions. */
  Verdict judge(Lane lane, List<Operation> operations, Run.Recorded recorded) {
    List<String> missing = new ArrayList<>();
    List<Sufficiency.ActiveInterval> intervals = new ArrayList<>();
    for (Nemesis.Outcome outcome : recorded.outcomes()) {
      checkFault(outcome.injection(), missing, intervals);
    }
    if (!recorded.settled()) {
      missing.add("the replicas were not observed to converge");
    }
    long unanswered = unansweredLastReads(lane, operations, recorded.quietNanos());
    if (unanswered > 0) {
      missing.add(unanswered + " final reads failed or were served by a different node");
    }
    List<String> scheduled = plan.steps().stream().map(Plan.Step::fault).distinct().toList();
    Verdict served = enough.judge(operations, scheduled, intervals);
    if (!served.isValid()) {
      missing.add(0, served.reason());
    }
    OptionalLong atFollowers =
        plan.regions().filter(layout -> layout.regions().size() > 1).isPresent()
            ? Regions.followerReads(
                lane,
                operations.stream()
                    .filter(one -> one.invoke().nanos() < recorded.quietNanos())
                    .toList())
            : OptionalLong.empty();
    if (atFollowers.equals(OptionalLong.of(0))) {
      missing.add("no receipt shows a STRONG read at a follower");
    }
    return missing.isEmpty()
        ? served
        : new Verdict(Verdict.Kind.UNKNOWN, String.join("; ", missing));
  }

  static void checkFault(
      Injection injection, List<String> missing, List<Sufficiency.ActiveInterval> intervals) {
    String fault = injection.fault() + " (" + injection.what() + ")";
    if (injection.bitNanos().isPresent()) {
      long from = injection.bitNanos().getAsLong();
      long until = Math.max(from, injection.healedNanos().orElse(injection.endedNanos()));
      intervals.add(new Sufficiency.ActiveInterval(injection.fault(), from, until));
    } else {
      missing.add(fault + " was not observed to be in effect until its end");
    }
    if (injection.healedNanos().isEmpty()) {
      missing.add(fault + " was not observed to heal");
    }
    if (Faults.hitsLeader(injection.fault())
        && (injection.leaderBefore().isEmpty()
            || injection.leaderAfter().isEmpty()
            || injection.leaderAfter().equals(injection.leaderBefore()))) {
      missing.add(fault + ": no leader change was observed");
    }
  }

  /** Returns the number of (node, key) pairs for which no final read attempt succeeded. */
  private static long unansweredLastReads(Lane lane, List<Operation> operations, long quietNanos) {
    Map<String, Boolean> answered = new TreeMap<>();
    for (Operation operation : operations) {
      if (operation.invoke().nanos() >= quietNanos) {
        Event invoke = operation.invoke();
        boolean succeeded =
            operation.acknowledged()
                && lane.reflectsNode(invoke.node(), invoke.value(), operation.end().node());
        answered.merge(invoke.node() + " " + invoke.key(), succeeded, Boolean::logicalOr);
      }
    }
    return answered.values().stream().filter(read -> !read).count();
  }
}
