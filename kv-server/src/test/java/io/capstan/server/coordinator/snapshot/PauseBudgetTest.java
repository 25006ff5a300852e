package io.capstan.server.coordinator.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Collections;
import java.util.PriorityQueue;
import org.junit.jupiter.api.Test;

class PauseBudgetTest {
  private static final long MILLI = 1_000_000;

  private final PauseBudget budget = new PauseBudget();

  @Test
  void anOccasionalPauseCausesNoBackoff() {
    assertEquals(0, budget.charge(0, 5 * MILLI, 0));
    assertEquals(0, budget.charge(0, 5 * MILLI, 1000 * MILLI));
  }

  @Test
  void fiveNodesTogetherPauseAShardForATenthOfTheTime() {
    PriorityQueue<Long> starts = new PriorityQueue<>(Collections.nCopies(5, 0L));
    long now = 0;
    for (int pause = 0; pause < 10_000; pause++) {
      now = starts.remove() + MILLI;
      starts.add(now + budget.charge(0, MILLI, now));
    }
    assertEquals(0.1, 10_000.0 * MILLI / now, 0.001);
  }
}
