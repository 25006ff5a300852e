package bench;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class WarmUpTest {
  private final AtomicInteger windows = new AtomicInteger();

  @Test
  void aWarmUpEndsWhenTheRateHasLeveledOff() throws InterruptedException {
    assertEquals(
        Map.of("warm_up_s", 30, "rising_s", 15, "warm_up_capped", false),
        WarmUp.untilLevel(seconds -> Math.min(3, windows.incrementAndGet()), 180));
    assertEquals(6, windows.get());
  }

  @Test
  void aRateThatKeepsRisingIsReportedAsCapped() throws InterruptedException {
    assertEquals(
        Map.of("warm_up_s", 40, "rising_s", 40, "warm_up_capped", true),
        WarmUp.untilLevel(seconds -> windows.incrementAndGet(), 40));
  }
}
