package io.capstan.client.retry;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An adaptive limit on a client's calls in flight. Under overload, calls spend their deadlines in
 * queues and nodes work on requests that were already abandoned, so the limit drops and excess
 * calls are rejected immediately.
 *
 * <p>The limit drops only when some calls time out while others succeed late, or while nodes hold
 * overdue attempts and nothing succeeds. A burst that is served in time, or a shard that is down,
 * does not affect it. After a drop, it shrinks while responses are slow and otherwise grows back to
 * the configured maximum.
 *
 * <p>Watch requests are long polls, so they count only toward the configured maximum.
 *
 * <p>Thread-safe. Only one thread calls {@link #adjust}.
 */
final class CallLimit {
  static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  static final int CALLS_MIN = 1_024;

  /** A response is late after half of its deadline, and slow after an eighth. */
  private static final int LATE = 2;

  private static final int SLOW = 8;
  private static final int SHRINK = 10;
  private static final int GROW = 16;

  /** The number of periods without any success after which overdue attempts count as late. */
  static final int STALL_PERIODS = 20;

  private final int callsMax;
  private final Limit fixed;
  private volatile Limit limit;

  // Observed in the current period.
  private volatile boolean timedOut;
  private volatile boolean late;
  private volatile boolean slow;
  private volatile boolean overdue;
  private volatile boolean succeeded;

  private long adjustedNanos;
  private long periodsWithoutSuccess;

  /**
   * A limit with its preallocated rejection, which keeps load shedding cheap. The exception is
   * wrapped in advance, or each call would allocate a wrapper with a stack trace.
   */
  private record Limit(int calls, CompletionException refusal) {
    Limit(int calls, CapstanException refusal) {
      this(calls, new CompletionException(refusal));
    }
  }

  CallLimit(int callsMax, long nowNanos) {
    this.callsMax = callsMax;
    this.fixed = limit(callsMax);
    this.limit = fixed;
    this.adjustedNanos = nowNanos;
  }

  /**
   * Returns the exception with which to reject a new call, or null to admit it.
   *
   * @param working the calls in flight excluding watch requests, or 0 if the new call is a watch
   *     request
   */
  @Nullable CompletionException refusal(int inFlight, int working) {
    if (inFlight >= callsMax) {
      return fixed.refusal();
    }
    Limit now = limit;
    return working < now.calls() ? null : now.refusal();
  }

  void succeeded(long elapsedNanos, long allowedNanos) {
    if (!succeeded) {
      succeeded = true;
    }
    if (elapsedNanos > allowedNanos / SLOW) {
      slow = true;
      if (elapsedNanos > allowedNanos / LATE) {
        late = true;
      }
    }
  }

  /** Records that a node holds an attempt beyond its hedge delay. */
  void overdue() {
    overdue = true;
  }

  void timedOut() {
    timedOut = true;
  }

  /** Returns true if the limit is at its maximum and no call has timed out. */
  boolean isAtRest() {
    return limit.calls() == callsMax && !timedOut;
  }

  /** Adjusts the limit and starts a new period, if the current period has elapsed. */
  void adjust(long nowNanos, int working) {
    if (nowNanos - adjustedNanos < PERIOD_NANOS) {
      return;
    }
    adjustedNanos = nowNanos;
    periodsWithoutSuccess = succeeded ? 0 : periodsWithoutSuccess + 1;
    boolean stalled = overdue && periodsWithoutSuccess >= STALL_PERIODS;
    int before = limit.calls();
    int calls = before;
    if (timedOut && (late || stalled) && working > CALLS_MIN && callsMax > CALLS_MIN) {
      calls = CALLS_MIN;
    } else if (before < callsMax) {
      calls =
          slow || stalled
              ? Math.max(CALLS_MIN, before - before / SHRINK)
              : (int) Math.min(callsMax, (long) before + before / GROW);
    }
    timedOut = false;
    late = false;
    slow = false;
    overdue = false;
    succeeded = false;
    if (calls != before) {
      limit = limit(calls);
    }
  }

  private Limit limit(int calls) {
    return new Limit(
        calls,
        CapstanException.of(
            Failure.OVERLOADED,
            calls == callsMax
                ? "too many calls in flight: %d, limit callsUnderWayMax = %d; wait for some to complete"
                    .formatted(calls, calls)
                : "calls timed out while queued, so calls in flight are temporarily limited to %d; reduce the load"
                    .formatted(calls)));
  }
}
