package io.capstan.server.clock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The clock of a node that retains tombstones for an hour. */
class SteadyClockTest {
  private static final Duration RETENTION = Duration.ofHours(1);
  private static final Duration DELAY = Duration.ofHours(2);

  private long millis = 1_000_000;
  private long nanos;
  private final SteadyClock clock = new SteadyClock(() -> millis, RETENTION, DELAY, () -> nanos);

  private void pass(Duration time) {
    millis += time.toMillis();
    nanos += time.toNanos();
  }

  private void assertUnavailableFor(Duration time) {
    assertUnavailable();
    pass(time.minusSeconds(1));
    assertUnavailable();
    pass(Duration.ofSeconds(1));
    assertEquals(millis, clock.getAsLong());
  }

  private void assertUnavailable() {
    CapstanException refusal = assertThrows(CapstanException.class, clock::getAsLong);
    assertEquals(Failure.CLOCK_SKEW, refusal.failure());
  }

  @Test
  void readsFailDuringTheDelayAfterAStartOrAJump() {
    assertUnavailableFor(DELAY);
    millis += Duration.ofMinutes(31).toMillis();
    assertUnavailable();
    millis -= Duration.ofMinutes(31).toMillis();
    assertUnavailableFor(DELAY);
  }

  @Test
  void smallCorrectionsAndIdlePeriodsAreNotJumps() {
    assertUnavailable();
    pass(Duration.ofDays(1));
    assertEquals(millis, clock.getAsLong());
    millis -= Duration.ofMinutes(30).toMillis();
    assertEquals(millis, clock.getAsLong());
  }
}
