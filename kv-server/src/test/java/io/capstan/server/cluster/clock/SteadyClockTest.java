package io.capstan.server.cluster.clock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The clock of a node that keeps deleted rows for an hour. */
class SteadyClockTest {
  private static final Duration KEPT = Duration.ofHours(1);
  private static final Duration DELAY = Duration.ofHours(2);

  private long millis = 1_000_000;
  private long nanos;
  private final SteadyClock clock = new SteadyClock(() -> millis, KEPT, DELAY, () -> nanos);

  private void pass(Duration time) {
    millis += time.toMillis();
    nanos += time.toNanos();
  }

  private void expectSilenceFor(Duration time) {
    expectSilence();
    pass(time.minusSeconds(1));
    expectSilence();
    pass(Duration.ofSeconds(1));
    assertEquals(millis, clock.getAsLong());
  }

  private void expectSilence() {
    CapstanException refusal = assertThrows(CapstanException.class, clock::getAsLong);
    assertEquals(Failure.CLOCK_SKEW, refusal.failure());
  }

  @Test
  void itSaysNothingRightAfterAStartNorForLongAfterAJump() {
    expectSilenceFor(DELAY);
    millis += Duration.ofMinutes(31).toMillis();
    expectSilence();
    millis -= Duration.ofMinutes(31).toMillis();
    expectSilenceFor(DELAY);
  }

  @Test
  void aSmallCorrectionAndATimeWithoutReadingsChangeNothing() {
    expectSilence();
    pass(Duration.ofDays(1));
    assertEquals(millis, clock.getAsLong());
    millis -= Duration.ofMinutes(30).toMillis();
    assertEquals(millis, clock.getAsLong());
  }
}
