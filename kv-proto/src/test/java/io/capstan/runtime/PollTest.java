package io.capstan.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class PollTest {
  private static final Duration STEP = Duration.ofSeconds(1);

  /** The fake clock, which advances by a second each time the condition is checked. */
  private final AtomicInteger seconds = new AtomicInteger();

  private final Poll poll =
      new Poll(() -> Duration.ofSeconds(seconds.get()).toNanos(), Duration.ofNanos(1));

  private boolean passes(int second) {
    return seconds.incrementAndGet() >= second;
  }

  @Test
  void progressExtendsTheWaitBeyondTheIdleTimeout() {
    assertTrue(
        poll.whileMoving(
            STEP.multipliedBy(5), STEP.multipliedBy(60), seconds::get, () -> passes(30)));
  }

  @Test
  void aWaitWithoutProgressEndsAtTheIdleTimeout() {
    assertFalse(
        poll.whileMoving(STEP.multipliedBy(5), STEP.multipliedBy(60), () -> "", () -> passes(30)));
    assertEquals(6, seconds.get());
  }

  @Test
  void endlessProgressEndsAtTheOverallTimeout() {
    assertFalse(
        poll.whileMoving(
            STEP.multipliedBy(5), STEP.multipliedBy(20), seconds::get, () -> passes(100)));
    assertEquals(20, seconds.get());
  }
}
