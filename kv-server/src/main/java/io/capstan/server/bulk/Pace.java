package io.capstan.server.bulk;

import io.capstan.server.storage.IoBudget;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** The limit on the speed of transfers. Thread-safe. */
@FunctionalInterface
public interface Pace {
  /** Blocks for as long as necessary after a chunk whose processing took the given time. */
  void after(long bytes, long workedNanos) throws InterruptedException;

  /**
   * Returns a pace that draws on the budget, and takes a quarter of the time while requests wait.
   */
  static Pace of(IoBudget budget, BooleanSupplier requestsWait) {
    long pauseNanosMax = Duration.ofMillis(250).toNanos();
    return (bytes, workedNanos) -> {
      if (requestsWait.getAsBoolean()) {
        TimeUnit.NANOSECONDS.sleep(Math.min(pauseNanosMax, 3 * workedNanos));
      }
      budget.acquire(bytes);
    };
  }
}
