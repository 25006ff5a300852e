package io.capstan.sim;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.capstan.server.node.Substitutes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** The usual plans with moves, in which the replication factor also changes at random times. */
class ReplicationChangeTest {
  private static final int CHANGES = 4;

  @BeforeAll
  static void disableLogs() {
    ((Logger) LoggerFactory.getLogger("io.capstan.server")).setLevel(Level.OFF);
  }

  @Test
  void theGuaranteesHoldForTheFirstSeeds() {
    assertNoViolations(8);
  }

  @Test
  @Tag("slow")
  void theGuaranteesHoldForManySeeds() {
    assertNoViolations(Seeds.count(1_000));
  }

  private static void assertNoViolations(int seeds) {
    var unused =
        Seeds.runWithoutViolations(
            Seeds.series(seeds).filter(seed -> Plan.of(seed).moves() && Plan.of(seed).isUpgraded()),
            seed -> new SimulatedCluster(withChanges(Plan.of(seed)), Substitutes.NONE).run(),
            Outcome::violation);
  }

  private static Plan withChanges(Plan plan) {
    SplittableRandom random = new SplittableRandom(plan.seed());
    List<Step> steps = new ArrayList<>(plan.steps());
    // A single replica does not survive the loss of its disk.
    int least = random.nextInt(3) == 0 ? 2 : 1;
    steps.removeIf(step -> least == 1 && step instanceof Step.Wipe);
    for (int i = 0; i < CHANGES; i++) {
      steps.add(
          new Step.SetReplication(
              random.nextInt(FaultSteps.WELL_MILLIS, Plan.MILLIS * 3 / 4),
              random.nextInt(least, 6)));
    }
    steps.sort(Comparator.comparingLong(Step::atMillis));
    return plan.with(steps);
  }
}
