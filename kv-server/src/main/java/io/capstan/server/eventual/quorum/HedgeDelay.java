package io.capstan.server.eventual.quorum;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The wait before a read is hedged. It grows while most replicas are queuing requests, because
 * hedging every read would then only add load. One slow or distant replica does not change it.
 * Thread-safe.
 */
final class HedgeDelay {
  private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final long configuredNanos;
  private final long maxNanos;
  private final long memoryNanos;
  private final Map<String, Times> replicas = new ConcurrentHashMap<>();
  private volatile long computedAt;
  private volatile long nanos;

  /** The shortest and the smoothed response time of a replica, and when it last responded. */
  private record Times(long shortest, long smoothed, long at) {
    Times then(Times next) {
      return new Times(
          Math.min(shortest, next.shortest), smoothed + (next.smoothed - smoothed) / 8, next.at);
    }
  }

  static HedgeDelay ofPointReads(Duration configured, long nowNanos) {
    return new HedgeDelay(configured, 10 * configured.toNanos(), WINDOW_NANOS, nowNanos);
  }

  /**
   * Pages are rarer than point reads, and have a queue of their own. Their delay has no limit:
   * beyond one, every replica would read every page, and that load would keep the queues full.
   */
  static HedgeDelay ofPages(Duration configured, long nowNanos) {
    return new HedgeDelay(configured, Long.MAX_VALUE, 4 * WINDOW_NANOS, nowNanos);
  }

  private HedgeDelay(Duration configured, long maxNanos, long memoryNanos, long nowNanos) {
    this.maxNanos = maxNanos;
    this.memoryNanos = memoryNanos;
    this.configuredNanos = configured.toNanos();
    this.nanos = configuredNanos;
    this.computedAt = nowNanos;
  }

  void answered(String node, long sentNanos, long nowNanos) {
    long elapsed = nowNanos - sentNanos;
    replicas.merge(node, new Times(elapsed, elapsed, nowNanos), Times::then);
  }

  long nanos(long nowNanos) {
    if (nowNanos - computedAt > WINDOW_NANOS) {
      computedAt = nowNanos;
      replicas.values().removeIf(times -> nowNanos - times.at > memoryNanos);
      long[] queuing =
          replicas.values().stream()
              .mapToLong(times -> times.smoothed - times.shortest)
              .sorted()
              .toArray();
      long median = queuing.length == 0 ? 0 : queuing[(queuing.length - 1) / 2];
      nanos = Math.max(configuredNanos, Math.min(4 * median, maxNanos));
    }
    return nanos;
  }
}
