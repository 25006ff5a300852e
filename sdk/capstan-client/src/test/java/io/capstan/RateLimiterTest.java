package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.TestNode;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests changed rates and the limiter's rows, with a clock that only the test advances. */
@SharedNode
@Timeout(120)
class RateLimiterTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration DAY = Duration.ofDays(1);

  private static Capstan client;
  private static Keyspace<String, String> rows;
  private volatile Instant now = Instant.parse("2027-01-01T00:00:00Z");

  @BeforeAll
  static void start(TestNode node) {
    client = Capstan.builder().seeds(node.address).deadline(MINUTE).build();
    rows = client.keyspace("strong");
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  private RateLimiter limiter(String name, int permits, Duration period) {
    InstantSource clock = () -> now;
    return new RateLimiter(
        rows.async(), name, permits, period, () -> CompletableFuture.completedFuture(clock));
  }

  private void advance(Duration time) {
    now = now.plus(time);
  }

  private static void assertHasExactly(int permits, RateLimiter limiter) {
    assertTrue(limiter.tryAcquire(permits), "fewer than " + permits);
    assertTrue(limiter.acquireOrRetryAfter(1).isPresent(), "more than " + permits);
  }

  @Test
  void aRaisedRateAppliesAtOnce() {
    assertTrue(limiter("raised", 100, DAY).tryAcquire(5));
    assertHasExactly(995, limiter("raised", 1000, MINUTE));
    assertHasExactly(1000, limiter("raised", 2000, MINUTE));
  }

  @Test
  void aLoweredRateAppliesAtOnce() {
    assertTrue(limiter("lowered", 1000, MINUTE).tryAcquire(5));
    assertHasExactly(95, limiter("lowered", 100, DAY));
  }

  @Test
  void useBeyondTheNewLimitDelaysOnlyOnePermit() {
    assertHasExactly(1_000_000, limiter("beyond", 1_000_000, DAY));
    RateLimiter small = limiter("beyond", 10, SECOND);
    assertEquals(Optional.of(Duration.ofMillis(100)), small.acquireOrRetryAfter(1));
    advance(Duration.ofMillis(100));
    assertHasExactly(1, small);
  }

  @Test
  void aFastRateDoesNotRefillALargeOne() {
    RateLimiter large = limiter("both", 1000, DAY);
    RateLimiter fast = limiter("both", 10, SECOND);
    assertHasExactly(1000, large);
    for (int round = 0; round < 5; round++) {
      advance(SECOND);
      assertHasExactly(10, fast);
      assertTrue(large.acquireOrRetryAfter(1).isPresent());
    }
  }

  @Test
  void twoRatesCountEachOthersPermits() {
    RateLimiter old = limiter("rolling", 100, DAY);
    RateLimiter raised = limiter("rolling", 200, DAY);
    assertTrue(old.tryAcquire(10) && raised.tryAcquire(30));
    assertHasExactly(60, old);
    assertHasExactly(100, raised);
  }

  @Test
  void aRateThatKeepsChangingKeepsCountingInASmallRow() {
    for (int permits = 1; permits <= 20; permits++) {
      assertHasExactly(1, limiter("adaptive", permits, Duration.ofDays(366)));
    }
    assertEquals(1 + 8, rows.get("{adaptive}rate/buckets").orElseThrow().split(" ", -1).length);
  }

  @Test
  void aRefusalGivesTheExactWait() {
    RateLimiter limiter = limiter("wait", 3, SECOND);
    assertEquals(Optional.empty(), limiter.acquireOrRetryAfter(3));
    assertEquals(Optional.of(Duration.ofMillis(667)), limiter.acquireOrRetryAfter(2));
    advance(Duration.ofMillis(666));
    assertEquals(Optional.of(Duration.ofMillis(1)), limiter.acquireOrRetryAfter(2));
    advance(Duration.ofMillis(1));
    assertHasExactly(2, limiter);
  }

  @Test
  void aRowOfRelease4CountsAndStaysAsItIs() {
    String row = storeAsRelease4("old", Duration.ofMinutes(72));
    assertHasExactly(95, limiter("old", 100, DAY));
    assertEquals(Optional.of(row), rows.get("{old}rate"));
  }

  @Test
  void aRowOfRelease4WithASlowerRateBlocksNothing() {
    storeAsRelease4("slower", Duration.ofMinutes(72));
    assertHasExactly(1000, limiter("slower", 1000, MINUTE));
  }

  private String storeAsRelease4(String name, Duration untilFull) {
    String row = "" + TimeUnit.MILLISECONDS.toNanos(now.plus(untilFull).toEpochMilli());
    rows.put("{" + name + "}rate", row);
    return row;
  }

  @Test
  void theStoredFormIsAsDocumented() {
    rows.put("{stored}rate/buckets", "1798761600000000000 100,864000000000,1798765920000000000");
    assertHasExactly(95, limiter("stored", 100, DAY));
  }

  @Test
  void aFastRateDoesNotRefillOneThatKeepsChanging() {
    assertHasExactly(1000, limiter("moving", 1000, DAY));
    for (int permits = 1001; permits <= 1003; permits++) {
      advance(SECOND);
      assertTrue(limiter("moving", 10, SECOND).tryAcquire());
      assertTrue(limiter("moving", permits, DAY).acquireOrRetryAfter(10).isPresent());
    }
  }
}
