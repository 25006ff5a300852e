package io.capstan.server.replication.quorum;

import io.capstan.server.replication.quorum.Convergence.Shared;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * When each slice is compared with one other node: once in every interval, and again after that
 * node was away. Who has waited longest comes first. A slice whose comparison failed waits by
 * itself, longer each time, and holds up no other.
 *
 * <p>Thread safety: safe for use by several threads.
 */
final class ComparisonPlan {
  private static final long RETRY_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
  private static final int DOUBLINGS_MAX = 9;

  private final long intervalNanos;
  private final Map<Shared, Turn> turns = new HashMap<>();
  private boolean away = true;
  // When to ask anew what both nodes hold.
  private long lookNanos;

  /**
   * When a slice is due, and how often it has failed since it was last compared.
   *
   * @param comparedNanos when that was; at first, when the slice came into the plan
   */
  private record Turn(long dueNanos, int failures, long comparedNanos) {
    /** Due by then, unless it waits because it failed. */
    Turn by(long nanos) {
      return failures == 0 && dueNanos - nanos > 0 ? new Turn(nanos, 0, comparedNanos) : this;
    }
  }

  ComparisonPlan(Duration interval) {
    this.intervalNanos = interval.toNanos();
  }

  /** The other node cannot be reached: all is to be compared when it is back. */
  synchronized void away() {
    away = true;
  }

  /** Whether something is due. */
  synchronized boolean isDue(long nowNanos) {
    return away
        || lookNanos - nowNanos <= 0
        || turns.values().stream().anyMatch(turn -> turn.dueNanos - nowNanos <= 0);
  }

  /**
   * The slices that are due, those first that have waited longest.
   *
   * @param shared what both nodes hold now
   */
  synchronized List<Shared> due(List<Shared> shared, long nowNanos) {
    lookNanos = nowNanos + intervalNanos;
    turns.keySet().retainAll(Set.copyOf(shared));
    shared.forEach(each -> turns.putIfAbsent(each, new Turn(nowNanos, 0, nowNanos)));
    if (away) {
      turns.replaceAll((slice, turn) -> turn.by(nowNanos));
      away = false;
    }
    return shared.stream()
        .filter(each -> waitedNanos(each, nowNanos) >= 0)
        .sorted(Comparator.comparing(each -> -waitedNanos(each, nowNanos)))
        .toList();
  }

  private long waitedNanos(Shared slice, long nowNanos) {
    Turn turn = turns.get(slice);
    return turn == null ? 0 : nowNanos - turn.dueNanos;
  }

  synchronized void compared(Shared slice, long nowNanos) {
    turns.put(slice, new Turn(nowNanos + intervalNanos, 0, nowNanos));
  }

  /**
   * It could not be compared.
   *
   * @return how often in a row
   */
  synchronized int failed(Shared slice, long nowNanos) {
    Turn turn = turns.get(slice);
    int before = turn == null ? 0 : turn.failures;
    long pause = RETRY_NANOS_MIN << Math.min(before, DOUBLINGS_MAX);
    long compared = turn == null ? nowNanos : turn.comparedNanos;
    turns.put(slice, new Turn(nowNanos + Math.min(pause, intervalNanos), before + 1, compared));
    return before + 1;
  }

  synchronized boolean isEmpty() {
    return turns.isEmpty();
  }

  /** How many slices are due, or have failed. */
  synchronized long left(long nowNanos) {
    return turns.values().stream()
        .filter(turn -> away || turn.failures > 0 || turn.dueNanos - nowNanos <= 0)
        .count();
  }

  /** The longest time that a slice has gone without a comparison. */
  synchronized long ageNanos(long nowNanos) {
    return turns.values().stream().mapToLong(turn -> nowNanos - turn.comparedNanos).max().orElse(0);
  }
}
