package io.capstan.client.retry;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Exponential backoff between rounds of attempts: {@value #MILLIS_MIN} ms, doubling each round up
 * to {@value #MILLIS_MAX} ms, with jitter over the upper half. Thread-safe.
 *
 * <p>All calls share a retry budget of {@value #BUDGET_START} rounds initially, plus one per
 * {@value #REQUESTS_PER_ROUND} requests. When the budget is exhausted, every round uses the maximum
 * delay, so a struggling cluster sees only about one round per second for each request.
 */
final class Backoff {
  static final long MILLIS_MIN = 10;
  static final long MILLIS_MAX = 1_000;
  static final int BUDGET_START = 10;
  static final int REQUESTS_PER_ROUND = 10;
  private static final long BUDGET_MAX = 1_000L * REQUESTS_PER_ROUND;

  private static final long PROBE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** Covers an early election. In a longer outage, the usual delays apply. */
  private static final int PROBE_ROUNDS = 20;

  @GuardedBy("this")
  private @Nullable Long probedNanos;

  @GuardedBy("this")
  private final RandomGenerator random;

  private final AtomicLong budget = new AtomicLong((long) BUDGET_START * REQUESTS_PER_ROUND);

  Backoff(RandomGenerator random) {
    this.random = random;
  }

  /** Credits the retry budget for a new request. */
  void requestStarted() {
    if (budget.get() < BUDGET_MAX) {
      budget.incrementAndGet();
    }
  }

  /**
   * Returns the delay before the next round, in nanoseconds.
   *
   * @param round the retry round, starting at 0
   * @param atLeastMillis the minimum delay that the node asked for, or 0
   */
  long nextNanos(int round, long atLeastMillis) {
    long full = takeRound() ? Math.min(MILLIS_MAX, MILLIS_MIN << Math.min(round, 10)) : MILLIS_MAX;
    long nanos = TimeUnit.MILLISECONDS.toNanos(full);
    return Math.max(TimeUnit.MILLISECONDS.toNanos(atLeastMillis), nanos / 2 + jitter(nanos / 2));
  }

  /**
   * Shortens a write's delay during an election, for one write at a time. When that write reaches
   * the new leader, the others end their backoff too.
   */
  synchronized long shortenForElection(long delayNanos, int round, long nowNanos) {
    boolean taken = probedNanos != null && nowNanos - probedNanos < PROBE_NANOS;
    if (taken || round > PROBE_ROUNDS || delayNanos <= PROBE_NANOS) {
      return delayNanos;
    }
    probedNanos = nowNanos;
    return PROBE_NANOS;
  }

  private boolean takeRound() {
    long left = budget.getAndUpdate(b -> b < REQUESTS_PER_ROUND ? b : b - REQUESTS_PER_ROUND);
    return left >= REQUESTS_PER_ROUND;
  }

  private synchronized long jitter(long bound) {
    return random.nextLong(bound + 1);
  }
}
