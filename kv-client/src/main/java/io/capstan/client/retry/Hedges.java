package io.capstan.client.retry;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The policy for hedged requests (Dean and Barroso, <em>The Tail at Scale</em>, 2013): a get is
 * sent to a second node if the first takes much longer than usual, for example because it is
 * paused.
 *
 * <p>The usual latency is estimated like TCP's retransmission timeout (Jacobson, <em>Congestion
 * Avoidance and Control</em>, 1988). One get in {@value #GETS_PER_HEDGE} may be hedged, which adds
 * little load when all nodes are slow. Credit for up to {@value #HEDGES_MAX} hedges accumulates, to
 * cover the stall of a single node.
 *
 * <p>Thread-safe. A race loses at most one sample.
 */
final class Hedges {
  static final int GETS_PER_HEDGE = 20;
  static final int HEDGES_MAX = 500;

  /** The minimum hedge delay. Shorter stalls do not justify a second request. */
  static final long DELAY_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(30);

  /** The hedge delay until the first latency sample. */
  private static final long DELAY_NANOS_FIRST = TimeUnit.MILLISECONDS.toNanos(300);

  private static final int SMOOTHING_DIVISOR = 8;
  private static final int DEVIATION_DIVISOR = 4;
  private static final int DEVIATIONS = 4;

  private volatile long smoothedNanos;
  private volatile long deviationNanos = DELAY_NANOS_FIRST / DEVIATIONS;
  private final AtomicInteger credit = new AtomicInteger(HEDGES_MAX * GETS_PER_HEDGE);

  /** Records the latency of a get that succeeded on its first attempt, less its travel time. */
  void answered(long nanos) {
    long smoothed = smoothedNanos;
    long deviation = deviationNanos;
    if (smoothed == 0) {
      smoothedNanos = nanos;
      deviationNanos = nanos / 2;
    } else {
      deviationNanos = deviation + (Math.abs(nanos - smoothed) - deviation) / DEVIATION_DIVISOR;
      smoothedNanos = smoothed + (nanos - smoothed) / SMOOTHING_DIVISOR;
    }
    if (credit.get() < HEDGES_MAX * GETS_PER_HEDGE) {
      credit.incrementAndGet();
    }
  }

  /** Returns how long a get waits before it is hedged. */
  long delayNanos() {
    return Math.max(DELAY_NANOS_MIN, smoothedNanos + DEVIATIONS * deviationNanos);
  }

  /** Consumes the credit for one hedge, or returns false if there is not enough. */
  boolean spend() {
    int before = credit.getAndUpdate(now -> now < GETS_PER_HEDGE ? now : now - GETS_PER_HEDGE);
    return before >= GETS_PER_HEDGE;
  }
}
