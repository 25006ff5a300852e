package io.capstan.client.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class HedgesTest {
  private final Hedges hedges = new Hedges();

  private void answer(int times, long millis) {
    for (int i = 0; i < times; i++) {
      hedges.answered(TimeUnit.MILLISECONDS.toNanos(millis));
    }
  }

  private long delayMillis() {
    return TimeUnit.NANOSECONDS.toMillis(hedges.delayNanos());
  }

  @Test
  void theHedgeDelayTracksTheObservedLatency() {
    answer(100, 1);
    assertEquals(30, delayMillis(), "the minimum delay");
    answer(100, 200);
    assertTrue(delayMillis() >= 200 && delayMillis() < 250, "over a slow link: " + delayMillis());
  }

  @Test
  void hedgesAreLimitedByABudget() {
    int atOnce = 0;
    while (hedges.spend()) {
      atOnce++;
    }
    assertEquals(Hedges.HEDGES_MAX, atOnce);
    answer(Hedges.GETS_PER_HEDGE, 1);
    assertTrue(hedges.spend());
    assertFalse(hedges.spend());
  }
}
