package io.capstan;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** An assertion that a condition eventually holds. */
final class Await {
  private static final Poll POLL = new Poll(Ticker.system(), Duration.ofMillis(5));

  private Await() {}

  static void until(String what, BooleanSupplier condition) {
    assertTrue(POLL.until(Duration.ofSeconds(50), condition), () -> "not within 50 s: " + what);
  }
}
