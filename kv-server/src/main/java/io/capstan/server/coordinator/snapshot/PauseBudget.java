package io.capstan.server.coordinator.snapshot;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A token bucket for each shard, which keeps pauses to a tenth of the time however many nodes take
 * snapshot points. Thread-safe.
 */
final class PauseBudget {
  private static final int NANOS_PER_PAUSED_NANO = 10;

  /** Occasional pauses of up to a tenth of this cause no backoff. */
  private static final long CREDIT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /** Lets readers meet their deadlines after a slow round. */
  private static final long BACKOFF_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  private final Map<Integer, Long> repaidAtNanos = new HashMap<>();

  /** Records a pause, and returns the time until the next one is allowed. */
  synchronized long charge(int shard, long pausedNanos, long nowNanos) {
    Long repaidAt = repaidAtNanos.get(shard);
    long before =
        repaidAt == null ? -CREDIT_NANOS_MAX : Math.max(-CREDIT_NANOS_MAX, repaidAt - nowNanos);
    long debt = Math.min(BACKOFF_NANOS_MAX, before + pausedNanos * NANOS_PER_PAUSED_NANO);
    repaidAtNanos.put(shard, nowNanos + debt);
    return Math.max(0, debt);
  }
}
