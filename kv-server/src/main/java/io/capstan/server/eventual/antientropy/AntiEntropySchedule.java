package io.capstan.server.eventual.antientropy;

import io.capstan.server.eventual.merkle.KeyspaceSlice;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * The anti-entropy schedule for the slices shared with one peer. Each slice is compared once per
 * interval and after the peer was unreachable, the most overdue first. A slice whose comparison
 * failed backs off exponentially without delaying the others. Thread-safe.
 */
final class AntiEntropySchedule {
  private static final long RETRY_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
  private static final int DOUBLINGS_MAX = 9;
  private static final long LAST_PAIR_NANOS = TimeUnit.SECONDS.toNanos(15);

  private final long intervalNanos;
  private final Map<KeyspaceSlice, Turn> turns = new HashMap<>();
  private boolean peerWasUnreachable = true;
  private boolean isPassRequested;
  // When all slices were last made due.
  private long passNanos;
  // When to refresh the set of shared slices.
  private long refreshAtNanos;
  // The earliest of the refresh and all turns, or null if one has changed since it was computed.
  private @Nullable Long nextNanos;

  /**
   * A slice's due time and number of consecutive failures.
   *
   * @param comparedNanos the time of the last successful comparison, or initially the time the
   *     slice was added
   */
  private record Turn(long dueNanos, int failures, long comparedNanos, boolean isCompared) {
    /** Moves the due time up to {@code nanos}, unless the slice is backing off after a failure. */
    Turn by(long nanos) {
      return failures == 0 && dueNanos - nanos > 0 ? at(nanos) : this;
    }

    Turn at(long nanos) {
      return new Turn(nanos, failures, comparedNanos, isCompared);
    }
  }

  AntiEntropySchedule(Duration interval) {
    this.intervalNanos = interval.toNanos();
  }

  /** Records that the peer is unreachable, so that all slices are compared when it returns. */
  synchronized void markUnreachable() {
    peerWasUnreachable = true;
  }

  /** Returns true if a slice is due or the set of shared slices needs refreshing. */
  synchronized boolean isDue(long nowNanos) {
    if (nextNanos == null) {
      nextNanos =
          turns.values().stream()
              .mapToLong(Turn::dueNanos)
              .reduce(refreshAtNanos, (a, b) -> a - b <= 0 ? a : b);
    }
    return peerWasUnreachable || isPassRequested || nextNanos - nowNanos <= 0;
  }

  /**
   * Makes all slices due unless that has happened since a time, and returns true once they are
   * compared.
   */
  synchronized boolean requirePassSince(long nanos) {
    isPassRequested |= passNanos - nanos < 0;
    return !isPassRequested
        && !peerWasUnreachable
        && turns.values().stream()
            .allMatch(turn -> turn.isCompared && turn.comparedNanos - nanos >= 0);
  }

  /**
   * Returns the due slices among those that both nodes now hold, the most overdue first.
   *
   * @param order returns a slice's {@link DistantPeers#turn}
   */
  synchronized List<KeyspaceSlice> due(
      List<KeyspaceSlice> shared, ToDoubleFunction<KeyspaceSlice> order, long nowNanos) {
    nextNanos = null;
    refreshAtNanos = nowNanos + intervalNanos;
    turns.keySet().retainAll(Set.copyOf(shared));
    shared.forEach(each -> turns.putIfAbsent(each, new Turn(nowNanos, 0, nowNanos, false)));
    if (peerWasUnreachable || isPassRequested) {
      turns.replaceAll(
          (slice, turn) -> {
            long delay =
                (long) (order.applyAsDouble(slice) * Math.min(intervalNanos, LAST_PAIR_NANOS));
            return peerWasUnreachable && delay > 0
                ? turn.at(nowNanos + delay)
                : turn.by(nowNanos + delay);
          });
      peerWasUnreachable = false;
      isPassRequested = false;
      passNanos = nowNanos;
    }
    return shared.stream()
        .filter(each -> waitedNanos(each, nowNanos) >= 0)
        .sorted(Comparator.comparing(each -> -waitedNanos(each, nowNanos)))
        .toList();
  }

  private long waitedNanos(KeyspaceSlice slice, long nowNanos) {
    Turn turn = turns.get(slice);
    return turn == null ? 0 : nowNanos - turn.dueNanos;
  }

  synchronized void compared(KeyspaceSlice slice, long nowNanos) {
    nextNanos = null;
    turns.put(slice, new Turn(nowNanos + intervalNanos, 0, nowNanos, true));
  }

  /** Schedules the retry of a failed comparison, and returns the consecutive failure count. */
  synchronized int failed(KeyspaceSlice slice, long nowNanos) {
    Turn turn = turns.get(slice);
    int before = turn == null ? 0 : turn.failures;
    long pause = RETRY_NANOS_MIN << Math.min(before, DOUBLINGS_MAX);
    long compared = turn == null ? nowNanos : turn.comparedNanos;
    nextNanos = null;
    turns.put(
        slice, new Turn(nowNanos + Math.min(pause, intervalNanos), before + 1, compared, false));
    return before + 1;
  }

  synchronized boolean isEmpty() {
    return turns.isEmpty();
  }

  /** Returns the number of slices that are due or have failed. */
  synchronized long left(long nowNanos) {
    return turns.values().stream()
        .filter(turn -> peerWasUnreachable || turn.failures > 0 || turn.dueNanos - nowNanos <= 0)
        .count();
  }

  /** Returns the longest time that any slice has gone without a successful comparison. */
  synchronized long ageNanos(long nowNanos) {
    return turns.values().stream().mapToLong(turn -> nowNanos - turn.comparedNanos).max().orElse(0);
  }
}
