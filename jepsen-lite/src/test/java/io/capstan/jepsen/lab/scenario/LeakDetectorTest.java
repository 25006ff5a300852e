package io.capstan.jepsen.lab.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import org.junit.jupiter.api.Test;

class LeakDetectorTest {
  @Test
  void steadyGrowthIsALeak() {
    LeakDetector growth = of(100, 110, 120, 130, 140, 150, 160, 170);

    assertTrue(growth.isTooMuch());
    assertEquals(Map.of("heap", "130 to 170", "threads", "50 to 50"), growth.summary());
  }

  @Test
  void cachesMayFillInTheFirstQuarter() {
    assertFalse(of(10, 50, 100, 100, 100, 100, 100, 100).isTooMuch());
  }

  @Test
  void aSawtoothIsJudgedByItsPeaks() {
    assertFalse(of(50, 100, 100, 50, 100, 50, 50, 100).isTooMuch());
  }

  @Test
  void growthOfMoreThan25PercentIsALeak() {
    assertFalse(of(100, 100, 100, 125).isTooMuch());
    assertTrue(of(100, 100, 100, 126).isTooMuch());
  }

  @Test
  void oneSampleIsComparedWithItself() {
    assertEquals(Map.of("heap", "7 to 7", "threads", "50 to 50"), of(7).summary());
  }

  private static LeakDetector of(long... heaps) {
    LeakDetector growth = new LeakDetector();
    for (long heap : heaps) {
      growth.add(Map.of("heap", heap, "threads", 50L));
    }
    return growth;
  }
}
