package io.capstan.client;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * The random delay between the attempts of a transaction. Thread-safe.
 *
 * <p>The window doubles with each conflict, in units of an attempt's duration, which reduces
 * contention. Doubling alone would starve the losers, so the window is also limited to a fraction
 * of the time left: the closer a transaction is to its deadline, the more often it tries.
 */
final class ConflictBackoff {
  private static final int DOUBLINGS_MAX = 6;
  private static final int TIME_LEFT_DIVISOR = 3;
  private static final long WINDOW_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

  private final RandomGenerator random;

  ConflictBackoff(RandomGenerator random) {
    this.random = random;
  }

  static long windowNanos(int conflicts, long attemptNanos, long leftNanos) {
    long doubled = attemptNanos << Math.min(conflicts + 1, DOUBLINGS_MAX);
    return Math.min(doubled, Math.min(leftNanos / TIME_LEFT_DIVISOR, WINDOW_NANOS_MAX));
  }

  /** Blocks for a random part of the window. */
  void pause(int conflicts, long attemptNanos, long leftNanos) {
    try {
      TimeUnit.NANOSECONDS.sleep(
          random.nextLong(windowNanos(conflicts, attemptNanos, leftNanos) + 1));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CapstanException.of(
          Failure.INTERRUPTED,
          "interrupted between the attempts of a transaction; nothing was written");
    }
  }
}
