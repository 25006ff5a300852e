package io.capstan.client.retry;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;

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

  static final long PROBE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final long OVERDUE_MILLIS_MIN = 200;
  private static final long OVERDUE_MILLIS_MAX = 2_000;
  private static final int HEDGED_BYTES_PER_MILLI = 64;

  /** The delay, outside the budget, while a migration may have frozen the request's slices. */
  static final long FROZEN_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Covers a normal freeze. In a longer one, the usual delays apply. */
  static final int FROZEN_ROUNDS = 25;

  /** Covers an early election. In a longer outage, the usual delays apply. */
  private static final int PROBE_ROUNDS = 20;

  @GuardedBy("this")
  private final Map<Integer, Long> probedNanos = new HashMap<>();

  @GuardedBy("this")
  private final RandomGenerator random;

  private final AtomicLong budget = new AtomicLong((long) BUDGET_START * REQUESTS_PER_ROUND);

  Backoff(RandomGenerator random) {
    this.random = random;
  }

  /**
   * Returns the minimum delay while a node holds an attempt, when further rounds are only hedges.
   * It grows with the request, whose copies compete with that attempt for bandwidth.
   */
  static long overdueNanos(int requestBytes) {
    return TimeUnit.MILLISECONDS.toNanos(
        Math.min(OVERDUE_MILLIS_MIN + requestBytes / HEDGED_BYTES_PER_MILLI, OVERDUE_MILLIS_MAX));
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
   * Returns true if a write may retry after {@link #PROBE_NANOS}, outside the budget, to look for a
   * new leader. One write per shard does so at a time. Its success ends the others' backoff.
   *
   * @param probes the number of times that this write has done so
   */
  synchronized boolean mayProbe(int shard, int probes, long nowNanos) {
    Long last = probedNanos.get(shard);
    if (probes >= PROBE_ROUNDS || (last != null && nowNanos - last < PROBE_NANOS)) {
      return false;
    }
    probedNanos.values().removeIf(probed -> nowNanos - probed >= PROBE_NANOS);
    probedNanos.put(shard, nowNanos);
    return true;
  }

  private boolean takeRound() {
    long left = budget.getAndUpdate(b -> b < REQUESTS_PER_ROUND ? b : b - REQUESTS_PER_ROUND);
    return left >= REQUESTS_PER_ROUND;
  }

  private synchronized long jitter(long bound) {
    return random.nextLong(bound + 1);
  }
}
