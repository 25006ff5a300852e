package io.capstan.jepsen.lab.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.checker.liveness.Liveness;
import io.capstan.jepsen.nemesis.Faults;
import io.capstan.jepsen.run.Plan;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class FaultPlansTest {
  private static List<Plan> plansWith(String fault) {
    return LongStream.rangeClosed(1, 20)
        .mapToObj(seed -> FaultPlans.honest(seed, false))
        .filter(plan -> plan.steps().stream().anyMatch(step -> step.fault().equals(fault)))
        .toList();
  }

  @Test
  void twentySeedsHaveEachOfTheRarerFaultsSeveralTimes() {
    for (String fault : List.of("pause-long", "log-damage", "name-lost")) {
      assertTrue(plansWith(fault).size() >= 6, fault);
    }
  }

  @Test
  void logCorruptionIsAlsoPlannedForTheMajorityQuorumLane() {
    long several =
        plansWith("log-damage").stream()
            .filter(plan -> plan.lanes().contains("eventual-majority"))
            .count();
    assertTrue(several >= 3, () -> several + " seeds");
  }

  @Test
  void tenSeedsCoverEverySplitMergeAndReplicationFault() {
    Set<String> scheduled =
        LongStream.rangeClosed(1, 10)
            .boxed()
            .flatMap(seed -> FaultPlans.shards(seed, false).steps().stream())
            .map(Plan.Step::fault)
            .collect(Collectors.toSet());

    assertEquals(
        Faults.DESCRIPTIONS.keySet().stream()
            .filter(name -> name.matches("(split|merge|replication)-.*"))
            .collect(Collectors.toSet()),
        scheduled);
  }

  @Test
  void everySeedOfRangesHasAKillAPartitionAndASplit() {
    for (long seed = 1; seed <= 10; seed++) {
      for (String kind : List.of("kill", "partition", "split")) {
        assertTrue(
            FaultPlans.ranges(seed, false).steps().stream()
                .anyMatch(step -> step.fault().startsWith(kind)),
            kind + " in seed " + seed);
      }
    }
  }

  @Test
  void shortRunsLeaveTimeToJudgeLivenessAfterTheirFault() {
    for (Plan plan : List.of(FaultPlans.shards(4, true), FaultPlans.transactions(1, true))) {
      Plan.Step last = plan.steps().get(plan.steps().size() - 1);
      Duration calm = plan.length().minus(last.at()).minus(last.length());
      assertTrue(calm.compareTo(Liveness.BOUND) > 0, plan.workload() + ": " + calm);
    }
  }
}
