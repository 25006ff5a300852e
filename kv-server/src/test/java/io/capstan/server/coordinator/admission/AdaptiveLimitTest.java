package io.capstan.server.coordinator.admission;

import static io.capstan.server.coordinator.admission.AdaptiveLimit.ANSWERS_PER_STEP;
import static io.capstan.server.coordinator.admission.AdaptiveLimit.CALM_NANOS;
import static io.capstan.server.coordinator.admission.AdaptiveLimit.OPERATIONS_MAX;
import static io.capstan.server.coordinator.admission.AdaptiveLimit.OPERATIONS_MIN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AdaptiveLimitTest {
  private static final Duration TARGET = Duration.ofMillis(100);
  private static final long SLOW = TARGET.toNanos() * 2;
  private static final long QUICK = TARGET.toNanos() / 2;
  private static final int CROWD = 5_000;

  private final AdaptiveLimit limit = new AdaptiveLimit(TARGET);
  private long now = -1_000_000_000; // a ticker has no origin

  @Test
  void aStallHalvesItOnceHoweverManyItDelays() {
    roundTrip(SLOW, CROWD);

    assertEquals(OPERATIONS_MAX / 2, limit.get(now));
  }

  @Test
  void lastingSlownessLowersItToTheMinimum() {
    for (int trip = 0; trip < 10; trip++) {
      roundTrip(SLOW, CROWD);
    }

    assertEquals(OPERATIONS_MIN, limit.get(now));
  }

  @Test
  void fewSlowOperationsAreNoOverload() {
    roundTrip(SLOW, OPERATIONS_MIN);

    assertEquals(OPERATIONS_MAX, limit.get(now));
  }

  @Test
  void slowScansBesideAShardThatIsDownAreNoOverload() {
    for (int scan = 0; scan < 1_000; scan++) {
      now += TimeUnit.SECONDS.toNanos(3);
      limit.served(now - SLOW, now, CROWD);
      assertEquals(OPERATIONS_MAX, limit.get(now));
    }
  }

  @Test
  void aTargetOfZeroTurnsItOff() {
    AdaptiveLimit off = new AdaptiveLimit(Duration.ZERO);
    for (int answer = 0; answer < CROWD; answer++) {
      off.served(0, SLOW, CROWD);
    }

    assertEquals(OPERATIONS_MAX, off.get(SLOW));
  }

  @Test
  void itGrowsWhileItIsUsedAndAnswersAreQuick() {
    lastingSlownessLowersItToTheMinimum();
    roundTrip(QUICK, OPERATIONS_MIN);

    assertEquals(OPERATIONS_MIN + OPERATIONS_MIN / ANSWERS_PER_STEP, limit.get(now));
  }

  @Test
  void itIsForgottenOnceNothingHasBeenRefusedForAWhile() {
    lastingSlownessLowersItToTheMinimum();
    now += CALM_NANOS;
    limit.refused(now);
    now += CALM_NANOS;
    assertEquals(OPERATIONS_MIN, limit.get(now));

    now++;
    limit.refused(now); // at the maximum
    assertEquals(OPERATIONS_MAX, limit.get(now));
    roundTrip(SLOW, CROWD);
    assertEquals(OPERATIONS_MAX / 2, limit.get(now));
  }

  @Test
  void inFrontOfAQueueItKeepsLatencyNearTheTarget() {
    long nanosEach = 20_000; // so the target is met with 5,000 under way
    long longest = 0;
    int lowest = OPERATIONS_MAX;
    for (int trip = 0; trip < 200; trip++) {
      int underWay = limit.get(now);
      limit.refused(now);
      roundTrip(underWay * nanosEach, underWay);
      if (trip >= 10) {
        longest = Math.max(longest, underWay * nanosEach);
        lowest = Math.min(lowest, underWay);
      }
    }

    assertTrue(longest < TARGET.toNanos() * 11 / 10, "latency " + longest);
    assertTrue(lowest >= CROWD / 2, "limit " + lowest);
  }

  private void roundTrip(long latency, int underWay) {
    long began = now;
    now += latency;
    for (int answer = 0; answer < underWay; answer++) {
      limit.served(began, now, underWay);
    }
  }
}
