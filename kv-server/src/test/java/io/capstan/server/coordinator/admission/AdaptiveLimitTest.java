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
  private static final int CONCURRENCY = 5_000;

  private long distance;
  private final AdaptiveLimit limit = new AdaptiveLimit(TARGET, () -> distance);
  private long now = -1_000_000_000; // a ticker has no origin

  @Test
  void wideAreaRoundTripsAreNotOverload() {
    distance = SLOW;
    roundTrip(4 * SLOW, CONCURRENCY);
    assertEquals(OPERATIONS_MAX, limit.get(now));
    roundTrip(5 * SLOW, CONCURRENCY);
    assertEquals(OPERATIONS_MAX / 2, limit.get(now));
  }

  @Test
  void oneStallHalvesTheLimitOnlyOnce() {
    roundTrip(SLOW, CONCURRENCY);

    assertEquals(OPERATIONS_MAX / 2, limit.get(now));
  }

  @Test
  void sustainedHighLatencyLowersTheLimitToTheMinimum() {
    lowerTheLimitToTheMinimum();
  }

  private void lowerTheLimitToTheMinimum() {
    for (int trip = 0; trip < 10; trip++) {
      roundTrip(SLOW, CONCURRENCY);
    }

    assertEquals(OPERATIONS_MIN, limit.get(now));
  }

  @Test
  void aFewSlowOperationsDoNotLowerTheLimit() {
    roundTrip(SLOW, OPERATIONS_MIN);

    assertEquals(OPERATIONS_MAX, limit.get(now));
  }

  @Test
  void occasionalSlowScansAtHighConcurrencyDoNotLowerTheLimit() {
    for (int scan = 0; scan < 1_000; scan++) {
      now += TimeUnit.SECONDS.toNanos(3);
      limit.served(now - SLOW, now, CONCURRENCY);
      assertEquals(OPERATIONS_MAX, limit.get(now));
    }
  }

  @Test
  void aTargetOfZeroDisablesTheLimit() {
    AdaptiveLimit off = new AdaptiveLimit(Duration.ZERO, () -> 0);
    for (int answer = 0; answer < CONCURRENCY; answer++) {
      off.served(0, SLOW, CONCURRENCY);
    }

    assertEquals(OPERATIONS_MAX, off.get(SLOW));
  }

  @Test
  void theLimitGrowsWhileItIsReachedAndLatencyIsLow() {
    lowerTheLimitToTheMinimum();
    roundTrip(QUICK, OPERATIONS_MIN);

    assertEquals(OPERATIONS_MIN + OPERATIONS_MIN / ANSWERS_PER_STEP, limit.get(now));
  }

  @Test
  void theLimitResetsAfterAPeriodWithoutRefusals() {
    lowerTheLimitToTheMinimum();
    now += CALM_NANOS;
    limit.refused(now);
    now += CALM_NANOS;
    assertEquals(OPERATIONS_MIN, limit.get(now));

    now++;
    limit.refused(now); // at the maximum
    assertEquals(OPERATIONS_MAX, limit.get(now));
    roundTrip(SLOW, CONCURRENCY);
    assertEquals(OPERATIONS_MAX / 2, limit.get(now));
  }

  @Test
  void theLimitKeepsQueueingLatencyNearTheTarget() {
    long nanosEach = 20_000; // so the target is met with 5,000 in flight
    long longest = 0;
    int lowest = OPERATIONS_MAX;
    for (int trip = 0; trip < 200; trip++) {
      int inFlight = limit.get(now);
      limit.refused(now);
      roundTrip(inFlight * nanosEach, inFlight);
      if (trip >= 10) {
        longest = Math.max(longest, inFlight * nanosEach);
        lowest = Math.min(lowest, inFlight);
      }
    }

    assertTrue(longest < TARGET.toNanos() * 11 / 10, "latency " + longest);
    assertTrue(lowest >= CONCURRENCY / 2, "limit " + lowest);
  }

  private void roundTrip(long latency, int inFlight) {
    long began = now;
    now += latency;
    for (int answer = 0; answer < inFlight; answer++) {
      limit.served(began, now, inFlight);
    }
  }
}
