package io.capstan.jepsen.run;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.runtime.Randoms;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PlannerTest {
  private static final int LANES = 8;

  /** Returns the planner of a run with leader partitions and the default thresholds. */
  static Planner planner(int rate, int seconds) {
    Duration length = ofSeconds(seconds);
    List<Plan.Step> steps = Schedule.of(List.of("partition-leader"), length, Randoms.seeded(1));
    Plan plan = new Plan("capstan", "proxy", "register", List.of(), 3, 20, rate, length, 1, steps);
    return new Planner(plan, LANES, new Sufficiency(2_000, 200, 1));
  }

  @Test
  void aPlanThatCanReachAVerdictIsKept() {
    for (Planner planner : List.of(planner(150, 30), planner(34, 30), planner(3, 1_000))) {
      assertEquals(Optional.of(planner.plan()), planner.atPlannedRate());
    }
  }

  @Test
  void aPlanThatIsTooShortIsStretchedWithItsFaults() {
    Planner planner = planner(20, 30);
    Plan plan = planner.atPlannedRate().orElseThrow();
    assertEquals(20, plan.ratePerLane());
    assertEquals(ofMinutes(2), plan.length());
    Plan.Step first = planner.plan().steps().get(0);
    assertEquals(first.at().multipliedBy(4), plan.steps().get(0).at());
    assertEquals(first.length().multipliedBy(4), plan.steps().get(0).length());
  }

  @Test
  void aLowRateGetsTheTimeItNeedsButFaultsGrowAtMostFivefold() {
    Planner planner = planner(150, 30);
    Plan plan = planner.atRate(8).orElseThrow();
    assertEquals(ofMinutes(5), plan.length());
    assertEquals(
        planner.plan().steps().get(0).length().multipliedBy(5), plan.steps().get(0).length());
  }

  @Test
  void everyFittedPlanHoldsEnoughRequestsAndCanBeJudged() {
    Planner planner = planner(150, 30);
    for (int rate = 4; rate <= 150; rate++) {
      Plan plan = planner.atRate(rate).orElseThrow();
      assertTrue(plan.length().toMillis() * rate >= 2_000_000, plan::toString);
      assertTrue(plan.length().compareTo(planner.plan().length()) >= 0, plan::toString);
      Plan.Step last = plan.steps().get(plan.steps().size() - 1);
      assertTrue(last.at().plus(last.length()).compareTo(plan.length()) < 0, plan::toString);
      assertTrue(planner.limit(rate).toSeconds() * rate * LANES <= Plan.REQUESTS_MAX);
    }
  }

  @Test
  void aRateThatCannotReachAVerdictHasNoPlan() {
    assertEquals(Optional.empty(), planner(150, 30).atRate(0));
    assertEquals(Optional.empty(), planner(150, 30).atRate(3));
    assertEquals(Optional.empty(), planner(1, 30).atPlannedRate());
  }

  @Test
  void faultsTooShortForTheirEvidenceHaveNoPlan() {
    assertEquals(Optional.empty(), planner(10, 3).atPlannedRate());
  }

  @Test
  void theLastFaultIsRepeatedOnlyIfThatCanSupplyItsEvidence() {
    Planner planner = planner(150, 30);
    Plan plan = planner.plan();
    assertEquals(plan, planner.afterLastFault(plan, ofSeconds(35), 200, 100));
    assertEquals(plan, planner.afterLastFault(plan, ofSeconds(35), 100, 33));
    assertEquals(plan, planner.afterLastFault(plan, ofMinutes(10), 100, 50));
    for (int repeat = 1; repeat <= 3; repeat++) {
      plan = planner.afterLastFault(plan, ofSeconds(35L * repeat), 199, 50);
      assertEquals(planner.plan().steps().size() + repeat, plan.steps().size());
      Plan.Step added = plan.steps().get(plan.steps().size() - 1);
      assertEquals(added.at().plus(added.length()), plan.length());
    }
    assertEquals(plan, planner.afterLastFault(plan, ofSeconds(140), 199, 50));
  }

  /** Returns the planner of a run whose only fault is planned from 4 s to 12 s. */
  private static Planner oneFault(int seconds) {
    Planner planner = planner(60, seconds);
    Plan.Step fault = new Plan.Step("split-kill", ofSeconds(4), ofSeconds(8), List.of());
    return new Planner(planner.plan().with(List.of(fault)), LANES, planner.enough());
  }

  private static Duration lengthIfHealedAt(Planner planner, int second) {
    return planner.withQuietEnd(planner.plan(), planner.plan(), ofSeconds(second)).length();
  }

  @Test
  void aFaultThatHealsLateLeavesEnoughTimeToJudgeLiveness() {
    assertEquals(ofSeconds(38), lengthIfHealedAt(oneFault(38), 20));
    assertEquals(ofSeconds(43), lengthIfHealedAt(oneFault(38), 28));
    assertEquals(ofSeconds(40), lengthIfHealedAt(oneFault(24), 28));
    assertEquals(ofMinutes(10), lengthIfHealedAt(oneFault(38), 595));
  }

  @Test
  void aRepeatedFaultLeavesEnoughTimeToJudgeLiveness() {
    Planner planner = oneFault(38);
    Plan repeated = planner.afterLastFault(planner.plan(), ofSeconds(25), 150, 150);
    assertEquals(2, repeated.steps().size());
    assertEquals(
        ofSeconds(55), planner.withQuietEnd(repeated, planner.plan(), ofSeconds(40)).length());
  }

  @Test
  void aStretchedPlanKeepsItsLongerEnd() {
    Planner planner = oneFault(17);
    Plan fitted = planner.plan().stretched(20, ofSeconds(51), 3);
    assertEquals(ofSeconds(59), planner.withQuietEnd(fitted, fitted, ofSeconds(44)).length());
  }

  @Test
  void anExtendedPlanCanStillBeReplayed() {
    Planner planner = oneFault(38);
    Plan full = planner.plan().stretched(1_600, ofSeconds(38), 1);
    Plan extended = planner.withQuietEnd(full, full, ofSeconds(28));
    assertEquals(ofSeconds(39), extended.length());
    extended.requireWithinBound(LANES);
    assertEquals(full, planner.afterLastFault(full, ofSeconds(35), 150, 150));
  }

  @Test
  void anEndThatWasTooShortToJudgeIsNotExtended() {
    assertEquals(ofSeconds(22), lengthIfHealedAt(oneFault(22), 20));
  }

  @Test
  void aLaneIsWaitedForOnlyWhileItCanCatchUp() {
    Planner planner = planner(150, 30);
    assertTrue(planner.canCatchUp(1_000, 300, ofSeconds(30), ofSeconds(100)));
    assertFalse(planner.canCatchUp(1_000, 299, ofSeconds(30), ofSeconds(100)));
    assertFalse(planner.canCatchUp(1_999, 0, ofSeconds(30), ofSeconds(500)));
    assertFalse(planner.canCatchUp(1_999, 900, ofSeconds(30), ofSeconds(-1)));
    assertTrue(planner.canCatchUp(2_000, 0, ofSeconds(30), ofSeconds(-1)));
  }
}
