package io.capstan.client.contention;

import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * The random delay between the attempts of a transaction or compare-and-set loop. Thread-safe.
 *
 * <p>The window doubles with each conflict, in units of an attempt's duration, which reduces
 * contention. Doubling alone would starve the losers, so the window is also limited to a fraction
 * of the time left: the closer a call is to its deadline, the more often it tries.
 */
public final class ConflictBackoff {
  private static final int DOUBLINGS_MAX = 6;
  private static final int TIME_LEFT_DIVISOR = 3;
  private static final long WINDOW_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

  private final RandomGenerator random;

  public ConflictBackoff(RandomGenerator random) {
    this.random = random;
  }

  public static long windowNanos(int conflicts, long attemptNanos, long leftNanos) {
    long doubled = attemptNanos << Math.min(conflicts + 1, DOUBLINGS_MAX);
    return Math.min(doubled, Math.min(leftNanos / TIME_LEFT_DIVISOR, WINDOW_NANOS_MAX));
  }

  /**
   * Returns a random delay for a write of one row. Such a write takes no locks, and a client sends
   * one at a time, so it can try more often than a transaction.
   */
  public long rowDelayNanos(int conflicts, long attemptNanos, long leftNanos) {
    return random.nextLong(
        windowNanos(conflicts, attemptNanos / 2, Math.max(0, leftNanos) / 8) + 1);
  }

  /** Returns a random part of the window. */
  public long delayNanos(int conflicts, long attemptNanos, long leftNanos) {
    return random.nextLong(windowNanos(conflicts, attemptNanos, leftNanos) + 1);
  }
}
