package io.capstan.jepsen.cluster;

import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * A poller for conditions in other processes, which cannot send notifications.
 *
 * @param ticker the clock that measures timeouts
 * @param pause the polling interval
 */
public record Await(Ticker ticker, Duration pause) {
  private static final Duration PAUSE = Duration.ofMillis(50);

  public static Await system() {
    return new Await(Ticker.system(), PAUSE);
  }

  /**
   * Polls until the condition is true.
   *
   * @param what describes the condition in the timeout message
   * @return the time spent waiting
   * @throws IllegalStateException if the condition is still false after {@code limit}
   */
  public Duration until(Supplier<String> what, Duration limit, BooleanSupplier condition) {
    long start = ticker.nanos();
    while (!condition.getAsBoolean()) {
      if (ticker.nanos() - start >= limit.toNanos()) {
        throw new IllegalStateException(
            "timed out after %d ms waiting until: %s".formatted(limit.toMillis(), what.get()));
      }
      pauseOnce();
    }
    return Duration.ofNanos(ticker.nanos() - start);
  }

  /** Sleeps for one polling interval. */
  public void pauseOnce() {
    try {
      TimeUnit.NANOSECONDS.sleep(pause.toNanos());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting", e);
    }
  }
}
