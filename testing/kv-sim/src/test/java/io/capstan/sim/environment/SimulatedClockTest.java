package io.capstan.sim.environment;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class SimulatedClockTest {
  private final Events events = new Events();
  private final SimulatedClock right = new SimulatedClock(events);
  private final SimulatedClock clock = new SimulatedClock(events);

  @Test
  void aClockGainsAndLosesAtItsRateAndKeepsTheError() {
    clock.drift(100);
    pass(10);
    assertEquals(1_000, errorMillis());
    clock.drift(-500);
    pass(6);
    assertEquals(-2_000, errorMillis());
    clock.drift(0);
    pass(5);
    assertEquals(-2_000, errorMillis());
  }

  @Test
  void driftContinuesAfterTheClockIsSet() {
    clock.drift(100);
    pass(10);
    clock.set(-50);
    assertEquals(-50, errorMillis());
    pass(1);
    assertEquals(50, errorMillis());
  }

  @Test
  void theSpanSinceAReadingIsBoundedUnlessTheClockJumped() {
    SimulatedClock.Reading first = clock.read();
    clock.drift(500);
    pass(2);
    assertEquals(new ClockSpan(first.millis(), first.millis() + 3_000), clock.since(first));
    clock.set(0);
    assertEquals(ClockSpan.ANY, clock.since(first));
  }

  private void pass(int seconds) {
    events.runNext(events.nowNanos() + Duration.ofSeconds(seconds).toNanos());
  }

  private long errorMillis() {
    return clock.millis() - right.millis();
  }
}
