package io.capstan.server.coordinator.admission;

import com.netflix.concurrency.limits.Limit;
import com.netflix.concurrency.limits.limit.AIMDLimit;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An adaptive (AIMD) limit on the operations in flight on a node. As in TCP congestion control, the
 * limit is halved when latency exceeds the target and grows gradually otherwise. Thread-safe.
 *
 * <p>A decrease requires hundreds of slow, successful operations under high concurrency, so an
 * unavailable shard or a few slow scans have no effect. Operations that started before the last
 * decrease are ignored, so a short stall halves the limit only once.
 */
final class AdaptiveLimit {
  /** The lowest limit, which is enough to fill two log entries. */
  static final int OPERATIONS_MIN = 1_024;

  static final int OPERATIONS_MAX = 65_536;

  /** The number of fast responses that raises the limit by one. */
  static final int ANSWERS_PER_STEP = 16;

  /** The time without a rejection or slow response after which the limit resets to its maximum. */
  static final long CALM_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The number of slow responses, at most {@code GAP_NANOS} apart, that lowers the limit. */
  static final int SLOW_ANSWERS = 256;

  private static final long GAP_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final double BACKOFF = 0.5;

  /** The round trips of a transaction across shards, which are distance rather than overload. */
  private static final int ROUND_TRIPS = 4;

  private final LongSupplier roundTripNanos;
  private final long targetNanos;
  private final AtomicInteger fastResponses = new AtomicInteger();

  /** The reduced limit, or null if the node has never been overloaded. */
  private volatile @Nullable Limit lowered;

  private volatile long overloadedAt;

  // Guarded by this.
  private long decreasedAt;
  private int slowResponses;
  private long slowAt;

  /** Creates a limit for a latency target. A target of zero keeps the limit at its maximum. */
  AdaptiveLimit(Duration target, LongSupplier roundTripNanos) {
    this.roundTripNanos = roundTripNanos;
    this.targetNanos = target.toNanos();
  }

  int get(long nowNanos) {
    Limit limit = current(nowNanos);
    return limit == null ? OPERATIONS_MAX : limit.getLimit();
  }

  /** Records that an operation was rejected because of this limit. */
  void refused(long nowNanos) {
    if (current(nowNanos) != null) {
      overloadedAt = nowNanos;
    }
  }

  /** Records a successful operation that completed with {@code inFlight} operations in flight. */
  void served(long beganNanos, long nowNanos, int inFlight) {
    long latency = nowNanos - beganNanos;
    if (latency > targetNanos) {
      latency = Math.max(0, latency - ROUND_TRIPS * roundTripNanos.getAsLong());
    }
    if (latency > targetNanos) {
      if (targetNanos > 0 && inFlight > OPERATIONS_MIN) {
        slow(beganNanos, nowNanos, inFlight);
      }
      return;
    }
    Limit limit = current(nowNanos);
    if (limit != null && fastResponses.incrementAndGet() % ANSWERS_PER_STEP == 0) {
      limit.onSample(beganNanos, latency, inFlight, false);
    }
  }

  private synchronized void slow(long beganNanos, long nowNanos, int inFlight) {
    Limit limit = current(nowNanos);
    if (limit != null && beganNanos - decreasedAt < 0) {
      overloadedAt = nowNanos;
      return;
    }
    slowResponses = nowNanos - slowAt > GAP_NANOS ? 1 : slowResponses + 1;
    slowAt = nowNanos;
    if (slowResponses < SLOW_ANSWERS) {
      return;
    }
    Limit lower = limit == null ? atMaximum() : limit;
    lower.onSample(beganNanos, nowNanos - beganNanos, inFlight, false);
    slowResponses = 0;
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
