package io.capstan.client;

import io.capstan.client.routing.Locality;
import io.capstan.runtime.Ticker;
import java.util.concurrent.TimeUnit;

/**
 * The wait of a near cache's long polls, which follows the tightest bound of recent reads. A page
 * proves freshness as of its request, so an idle shard's proof can be as old as two waits.
 * Thread-safe; a lost update causes only misses, which repeat the update.
 */
final class CachePollWait {
  static final int MILLIS_MAX = 1_000;
  private static final int MILLIS_MIN = 10;
  private static final int TRAVEL_STEP_MILLIS = 100;
  private static final int POLLS_PER_BOUND = 4;
  private static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(30);

  private record Demand(int millis, long sinceNanos) {}

  private final Ticker ticker;
  private volatile Demand tightest;

  CachePollWait(Ticker ticker) {
    this.ticker = ticker;
    this.tightest = new Demand(MILLIS_MAX, ticker.nanos());
  }

  /**
   * Returns the age that distance adds to a proof: two polls, each to the leader and on to a
   * majority. It is rounded, because each new wait restarts the subscription.
   */
  static long travelMillis(Locality locality) {
    return TimeUnit.NANOSECONDS.toMillis(4 * locality.longestNanos())
        / TRAVEL_STEP_MILLIS
        * TRAVEL_STEP_MILLIS;
  }

  /** Records a read's bound, unless it is too tight for polling to meet. */
  void require(long boundMillis) {
    long millis = boundMillis / POLLS_PER_BOUND;
    if (millis < MILLIS_MIN || millis >= MILLIS_MAX) {
      return;
    }
    Demand known = tightest;
    long now = ticker.nanos();
    long renewalNanos = millis == known.millis ? MEMORY_NANOS / 2 : MEMORY_NANOS;
    if (millis < known.millis || now - known.sinceNanos > renewalNanos) {
      tightest = new Demand((int) millis, now);
    }
  }

  int millis() {
    Demand known = tightest;
    return ticker.nanos() - known.sinceNanos > 2 * MEMORY_NANOS ? MILLIS_MAX : known.millis;
  }
}
