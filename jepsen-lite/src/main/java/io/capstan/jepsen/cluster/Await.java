package io.capstan.jepsen.cluster;

import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** A {@link Poll} that throws {@link IllegalStateException} on timeout or interruption. */
public record Await(Ticker ticker, Duration every) {
  public static Await system() {
    return new Await(Ticker.system(), Duration.ofMillis(50));
  }

  /**
   * Blocks until the condition holds, and returns the time spent waiting.
   *
   * @param what describes the condition in the timeout message
   */
  public Duration until(Supplier<String> what, Duration limit, BooleanSupplier condition) {
    long start = ticker.nanos();
    if (!new Poll(ticker, every).until(limit, condition)) {
      throw Thread.currentThread().isInterrupted()
          ? interrupted()
          : new IllegalStateException(
              "timed out after %d ms waiting until: %s".formatted(limit.toMillis(), what.get()));
    }
    return Duration.ofNanos(ticker.nanos() - start);
  }

  /** Sleeps for the given time. Returns immediately if the time is not positive. */
  public static void sleep(Duration time) {
    if (!new Poll(Ticker.system(), time).pause()) {
      throw interrupted();
    }
  }

  private static IllegalStateException interrupted() {
    return new IllegalStateException("interrupted while waiting");
  }
}
