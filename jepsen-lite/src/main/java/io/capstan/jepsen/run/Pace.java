package io.capstan.jepsen.run;

import io.capstan.jepsen.checker.liveness.Liveness;
import io.capstan.jepsen.cluster.Await;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * A rate limiter for one client, with randomized intervals that average to the plan's rate. Missed
 * slots do not accumulate. Not thread-safe.
 *
 * <p>Requests are held back while the proxies are overloaded. Their one thread competes for the CPU
 * with all threads of the nodes and clients, and requests that a client's own node serves do not
 * wait for it. Those requests could otherwise starve it, and the store would be blamed for the
 * resulting timeouts. A client that has recently failed is not held back, because the liveness
 * checker measures an outage by its requests.
 */
final class Pace {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The longest that a request is held back, which delays noticing an outage. */
  private static final long HOLD_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  private final Ticker ticker;
  private final long meanNanos;
  private final RandomGenerator random;
  private final BooleanSupplier overloaded;
  private long nextNanos;
  private long unheldUntilNanos = Long.MIN_VALUE;

  Pace(Ticker ticker, Plan plan, RandomGenerator random, BooleanSupplier overloaded) {
    this.ticker = ticker;
    this.meanNanos = TimeUnit.SECONDS.toNanos(1) * plan.processes() / plan.ratePerLane();
    this.random = random;
    this.overloaded = overloaded;
    this.nextNanos = ticker.nanos() + random.nextLong(meanNanos + 1);
  }

  /** Blocks until the next request is due. Returns false if {@code ended} became true first. */
  boolean await(BooleanSupplier ended) {
    long latestNanos = Math.max(nextNanos, ticker.nanos()) + HOLD_NANOS_MAX;
    while (!ended.getAsBoolean()) {
      long now = ticker.nanos();
      boolean held = now >= unheldUntilNanos && overloaded.getAsBoolean();
      long left = (held ? latestNanos : nextNanos) - now;
      if (left <= 0) {
        nextNanos = Math.max(nextNanos, ticker.nanos() - meanNanos) + gap();
        return true;
      }
      Await.sleep(Duration.ofNanos(Math.min(left, POLL_NANOS)));
    }
    return false;
  }

  /** Records that a request has failed, or has an unknown outcome. */
  void failed() {
    unheldUntilNanos = ticker.nanos() + Liveness.BOUND.toNanos();
  }

  /** Returns a random interval between 0.5 and 1.5 times the mean. */
  private long gap() {
    return meanNanos / 2 + random.nextLong(meanNanos + 1);
  }
}
