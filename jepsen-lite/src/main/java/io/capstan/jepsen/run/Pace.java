package io.capstan.jepsen.run;

import io.capstan.jepsen.cluster.Await;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * A rate limiter for one client, with randomized intervals that average to the plan's rate. Missed
 * slots do not accumulate. Not thread-safe.
 */
final class Pace {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Ticker ticker;
  private final long meanNanos;
  private final RandomGenerator random;
  private long nextNanos;

  Pace(Ticker ticker, Plan plan, RandomGenerator random) {
    this.ticker = ticker;
    this.meanNanos = TimeUnit.SECONDS.toNanos(1) * plan.processes() / plan.ratePerLane();
    this.random = random;
    this.nextNanos = ticker.nanos() + random.nextLong(meanNanos + 1);
  }

  /** Blocks until the next request is due. Returns false if {@code ended} became true first. */
  boolean await(BooleanSupplier ended) {
    while (!ended.getAsBoolean()) {
      long left = nextNanos - ticker.nanos();
      if (left <= 0) {
        nextNanos = Math.max(nextNanos, ticker.nanos() - meanNanos) + gap();
        return true;
      }
      Await.sleep(Duration.ofNanos(Math.min(left, POLL_NANOS)));
    }
    return false;
  }

  /** Returns a random interval between 0.5 and 1.5 times the mean. */
  private long gap() {
    return meanNanos / 2 + random.nextLong(meanNanos + 1);
  }
}
