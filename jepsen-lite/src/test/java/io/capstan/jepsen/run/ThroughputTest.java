package io.capstan.jepsen.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.function.IntToLongFunction;
import org.junit.jupiter.api.Test;

/** Warm-ups of eight lanes with 20 clients and a planned rate of 150 each. */
class ThroughputTest {
  private static final Throughput NONE = new Throughput(PlannerTest.planner(150, 30), List.of());

  private static Throughput untilOver(IntToLongFunction servedInSecond) {
    Throughput measured = NONE;
    while (!measured.isOver()) {
      measured = measured.with(servedInSecond.applyAsLong(measured.samples().size() + 1));
    }
    return measured;
  }

  @Test
  void aFastStoreIsWarmAtOnce() {
    Throughput measured = untilOver(second -> 300L * second);
    assertTrue(measured.isWarm());
    assertEquals(3, measured.samples().size());
  }

  @Test
  void aSteadySlowStoreIsMeasuredBriefly() {
    Throughput measured = untilOver(second -> 320);
    assertFalse(measured.isWarm());
    assertEquals(20, measured.samples().size());
    assertEquals(36, measured.sustainableRate());
  }

  @Test
  void theWarmUpContinuesWhileItShortensTheRun() {
    assertEquals(36, untilOver(second -> 10L * Math.min(second, 30)).samples().size());
  }

  @Test
  void aVerySlowStoreUsesTheMaximumWarmUpTime() {
    Throughput measured = untilOver(second -> 8);
    assertEquals(90, measured.samples().size());
    assertEquals(0, measured.sustainableRate());
  }

  @Test
  void neitherABurstNorAStallSetsTheRate() {
    assertEquals(45, untilOver(second -> second == 10 ? 720 : 320).sustainableRate());
    assertEquals(36, untilOver(second -> second > 17 ? 0 : 320).sustainableRate());
  }

  @Test
  void clientsAreAddedOnlyWhileRequestsAreFast() {
    assertTrue(NONE.hasRoom(0));
    assertTrue(NONE.with(0).hasRoom(2));
    assertFalse(NONE.with(119).hasRoom(3));
    assertTrue(NONE.with(121).hasRoom(3));
    assertFalse(NONE.with(100_000).hasRoom(20));
  }
}
