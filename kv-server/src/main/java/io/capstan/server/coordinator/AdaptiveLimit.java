package io.capstan.server.coordinator;

import com.netflix.concurrency.limits.Limit;
import com.netflix.concurrency.limits.limit.AIMDLimit;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * How many operations a node takes at once. The limit follows their latency, as a TCP window
 * follows losses: it is halved when they are served too slowly, and grows back while they are not.
 *
 * <p>It takes hundreds of slow operations that succeed, while many are under way. So a shard that
 * is down, or a few slow scans, change nothing. An operation that began before the last decrease
 * says nothing about the new limit, so a short stall halves it only once.
 *
 * <p>Thread safety: safe for use by several threads.
 */
final class AdaptiveLimit {
  /** Enough for two full log entries. */
  static final int OPERATIONS_MIN = 1_024;

  static final int OPERATIONS_MAX = 65_536;

  /** The limit grows by one for so many quick answers. */
  static final int ANSWERS_PER_STEP = 16;

  /** After so long without a refusal or a decrease, the overload is forgotten. */
  static final long CALM_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** So many slow answers lower the limit, unless there is a longer gap between two of them. */
  static final int SLOW_ANSWERS = 256;

  private static final long GAP_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final double BACKOFF = 0.5;

  private final long targetNanos;
  private final AtomicInteger quickAnswers = new AtomicInteger();

  /** Null while the node is not overloaded. */
  private volatile @Nullable Limit lowered;

  private volatile long overloadedAt;

  // Guarded by this.
  private long decreasedAt;
  private int slowAnswers;
  private long slowAt;

  /** With a target of zero the limit stays at its maximum. */
  AdaptiveLimit(Duration target) {
    this.targetNanos = target.toNanos();
  }

  int get(long nowNanos) {
    Limit limit = current(nowNanos);
    return limit == null ? OPERATIONS_MAX : limit.getLimit();
  }

  /** An operation was refused for this limit. */
  void refused(long nowNanos) {
    if (current(nowNanos) != null) {
      overloadedAt = nowNanos;
    }
  }

  /** An operation has succeeded, while so many were under way. */
  void served(long beganNanos, long nowNanos, int underWay) {
    long latency = nowNanos - beganNanos;
    if (latency > targetNanos) {
      if (targetNanos > 0 && underWay > OPERATIONS_MIN) {
        slow(beganNanos, nowNanos, underWay);
      }
      return;
    }
    Limit limit = current(nowNanos);
    if (limit != null && quickAnswers.incrementAndGet() % ANSWERS_PER_STEP == 0) {
      limit.onSample(beganNanos, latency, underWay, false);
    }
  }

  private synchronized void slow(long beganNanos, long nowNanos, int underWay) {
    Limit limit = current(nowNanos);
    if (limit != null && beganNanos - decreasedAt < 0) {
      overloadedAt = nowNanos;
      return;
    }
    slowAnswers = nowNanos - slowAt > GAP_NANOS ? 1 : slowAnswers + 1;
    slowAt = nowNanos;
    if (slowAnswers < SLOW_ANSWERS) {
      return;
    }
    Limit lower = limit == null ? atMaximum() : limit;
    lower.onSample(beganNanos, nowNanos - beganNanos, underWay, false);
    slowAnswers = 0;
    decreasedAt = nowNanos;
    overloadedAt = nowNanos;
    lowered = lower;
  }

  private Limit atMaximum() {
    return AIMDLimit.newBuilder()
        .initialLimit(OPERATIONS_MAX)
        .minLimit(OPERATIONS_MIN)
        .maxLimit(OPERATIONS_MAX)
        .backoffRatio(BACKOFF)
        .timeout(targetNanos, TimeUnit.NANOSECONDS)
        .build();
  }

  private @Nullable Limit current(long nowNanos) {
    Limit limit = lowered;
    return limit == null || nowNanos - overloadedAt > CALM_NANOS ? null : limit;
  }
}
