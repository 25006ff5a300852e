package io.capstan.client.retry;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * How many calls a client may have under way. When it is given more work than the cluster can do,
 * calls use up their time in its queues, and the nodes then work for callers who have left. So the
 * limit falls, and further calls are refused at once.
 *
 * <p>It falls only when calls have timed out while others succeeded late. A burst that is served in
 * time, or a shard that is down, leaves it alone. From then on it shrinks while answers are slow
 * and grows otherwise, until it is what it was.
 *
 * <p>Requests of watches are meant to wait, so only the fixed limit counts them.
 *
 * <p>Thread safety: safe for use by several threads; {@link #adjust} is called by one.
 */
final class CallLimit {
  static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  static final int CALLS_MIN = 1_024;

  /** An answer is late after a half of its time, and slow after an eighth. */
  private static final int LATE = 2;

  private static final int SLOW = 8;
  private static final int SHRINK = 10;
  private static final int GROW = 16;

  private final int callsMax;
  private final Limit fixed;
  private volatile Limit limit;

  // In this period.
  private volatile boolean timedOut;
  private volatile boolean late;
  private volatile boolean slow;

  private long adjustedNanos;

  /**
   * The refusal is made once: an overloaded client has no time to spare. It is wrapped in advance,
   * or each call would pay for a wrapper with a stack trace.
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
   * Why there can be no further call; null: there can.
   *
   * @param working those under way that are not requests of watches; 0 when this is one
   */
  @Nullable CompletionException refusal(int underWay, int working) {
    if (underWay >= callsMax) {
      return fixed.refusal();
    }
    Limit now = limit;
    return working < now.calls() ? null : now.refusal();
  }

  void succeeded(long elapsedNanos, long allowedNanos) {
    if (elapsedNanos > allowedNanos / SLOW) {
      slow = true;
      if (elapsedNanos > allowedNanos / LATE) {
        late = true;
      }
    }
  }

  void timedOut() {
    timedOut = true;
  }

  /** Whether the limit needs no adjusting. */
  boolean isAtRest() {
    return limit.calls() == callsMax && !timedOut;
  }

  /** Ends the period, if it is over. */
  void adjust(long nowNanos, int working) {
    if (nowNanos - adjustedNanos < PERIOD_NANOS) {
      return;
    }
    adjustedNanos = nowNanos;
    int before = limit.calls();
    int calls = before;
    if (timedOut && late && working > CALLS_MIN && callsMax > CALLS_MIN) {
      calls = CALLS_MIN;
    } else if (before < callsMax) {
      calls =
          slow
              ? Math.max(CALLS_MIN, before - before / SHRINK)
              : (int) Math.min(callsMax, (long) before + before / GROW);
    }
    timedOut = false;
    late = false;
    slow = false;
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
                ? "calls under way: %d, limit callsUnderWayMax = %d; wait for some to end"
                    .formatted(calls, calls)
                : "calls have timed out while they waited their turn, so for now at most %d may be under way; send fewer"
                    .formatted(calls)));
  }
}
