package io.capstan.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.node.Substitutes;
import org.junit.jupiter.api.Test;

class LostHintsTest {
  /** Returns replicas of which n3 has missed a write and is reachable again. */
  private static ThreeReplicas healed(Substitutes mode) {
    ThreeReplicas replicas = new ThreeReplicas(mode);
    replicas.away.add("n3");
    replicas.write("k", ThreeReplicas.row(1, "v"), 2).toCompletableFuture().join();
    replicas.away.clear();
    return replicas;
  }

  @Test
  void onlyTheBrokenNodeDropsHints() {
    try (ThreeReplicas broken = healed(new LostHints());
        ThreeReplicas correct = healed(Substitutes.NONE)) {
      assertEquals(0, broken.hintsKept());
      assertEquals(1, correct.hintsKept());
    }
  }

  @Test
  void disablingOnlyAntiEntropyKeepsHints() throws Exception {
    try (ThreeReplicas broken = healed(new NoComparisons())) {
      broken.compare("k", "n3");
      assertEquals(false, broken.held("n3", "k").isPresent());
      assertEquals(1, broken.hintsKept());
    }
  }

  @Test
  void onlyTheBrokenNodeSkipsAntiEntropy() throws Exception {
    try (ThreeReplicas broken = healed(new LostHints());
        ThreeReplicas correct = healed(Substitutes.NONE)) {
      broken.compare("k", "n3");
      correct.compare("k", "n3");
      assertEquals(false, broken.held("n3", "k").isPresent());
      assertEquals(true, correct.held("n3", "k").isPresent());
    }
  }
}
