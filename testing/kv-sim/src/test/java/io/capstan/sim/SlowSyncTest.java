package io.capstan.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.node.Substitutes;
import io.capstan.v1.Level;
import io.capstan.v1.Quorum;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SlowSyncTest {
  /** Reads a row while n1 and n2 sync it; then n1 loses power, and n2 is partitioned. */
  private static List<Step> steps() {
    List<Step> steps = new ArrayList<>();
    for (String node : List.of("n1", "n2", "n3")) {
      steps.add(new Step.SlowDisk(0, node, 1000));
    }
    steps.add(new Step.Cut(1000, Set.of("n3")));
    steps.add(new Step.Write(3000, 0, 0, false, 0, Quorum.QUORUM_MAJORITY));
    for (int i = 0; i < 4; i++) {
      steps.add(read(3020 + i * 30, 1 + i));
    }
    steps.add(new Step.Kill(3300, "n1"));
    steps.add(new Step.Cut(3300, Set.of("n2")));
    steps.add(new Step.Start(3310, "n1"));
    for (int i = 0; i < 20; i++) {
      steps.add(read(5000 + i * 50, 1 + i % 4));
    }
    steps.add(new Step.Heal(9000));
    return steps;
  }

  private static Step read(long atMillis, int client) {
    return new Step.Read(atMillis, client, 0, Level.LEVEL_EVENTUAL, Quorum.QUORUM_MAJORITY);
  }

  @Test
  void aRowReadAtMajoritySurvivesAPowerLossOfOneNode() {
    for (long seed = 1; seed <= 20; seed++) {
      Plan plan = new Plan(seed, 3, 5, 2, 0, steps(), 9000, false);
      assertEquals(
          Optional.empty(), new SimulatedCluster(plan, Substitutes.NONE).run().violation());
    }
  }
}
