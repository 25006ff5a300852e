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
  private final Map<KeyspaceSlice, SliceState> states = new HashMap<>();
  private boolean peerWasUnreachable = true;
  private boolean isPassRequested;
  // When all slices were last made due.
  private long passNanos;
  // When to refresh the set of shared slices.
  private long refreshAtNanos;
  // The earliest of the refresh and all due times, or null if one has changed since it was
  // computed.
  private @Nullable Long nextNanos;

  /**
   * A slice's due time and number of consecutive failures.
   *
   * @param comparedNanos the time of the last successful comparison, or initially the time the
   *     slice was added
   */
  private record SliceState(long dueNanos, int failures, long comparedNanos, boolean isCompared) {
    /** Moves the due time up to {@code nanos}, unless the slice is backing off after a failure. */
    SliceState by(long nanos) {
      return failures == 0 && dueNanos - nanos > 0 ? at(nanos) : this;
    }

    SliceState at(long nanos) {
      return new SliceState(nanos, failures, comparedNanos, isCompared);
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
          states.values().stream()
              .mapToLong(SliceState::dueNanos)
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
        && states.values().stream()
            .allMatch(state -> state.isCompared && state.comparedNanos - nanos >= 0);
  }

  /**
   * Returns the due slices among those that both nodes now hold, the most overdue first.
   *
   * @param order returns a slice's {@link DistantPeers#rank}
   */
  synchronized List<KeyspaceSlice> due(
      List<KeyspaceSlice> shared, ToDoubleFunction<KeyspaceSlice> order, long nowNanos) {
    nextNanos = null;
    refreshAtNanos = nowNanos + intervalNanos;
    states.keySet().retainAll(Set.copyOf(shared));
    shared.forEach(each -> states.putIfAbsent(each, new SliceState(nowNanos, 0, nowNanos, false)));
    if (peerWasUnreachable || isPassRequested) {
      states.replaceAll((slice, state) -> {
        long delay = (long) (order.applyAsDouble(slice) * Math.min(intervalNanos, LAST_PAIR_NANOS));
        return peerWasUnreachable && delay > 0
            ? state.at(nowNanos + delay)
            : state.by(nowNanos + delay);
      });
      peerWasUnreachable = false;
      isPassRequested = false;
      passNanos = nowNanos;
    }
    return shared.stream()
        .filter(each -> waitedNanos(each, nowNanos) >= 0)
        .sorted(Comparator.comparingLong(each -> -waitedNanos(each, nowNanos)))
        .toList();
  }

  private long waitedNanos(KeyspaceSlice slice, long nowNanos) {
    SliceState state = states.get(slice);
    return state == null ? 0 : nowNanos - state.dueNanos;
  }

  synchronized void compared(KeyspaceSlice slice, long nowNanos) {
    nextNanos = null;
    states.put(slice, new SliceState(nowNanos + intervalNanos, 0, nowNanos, true));
  }

  /** Schedules the retry of a failed comparison, and returns the consecutive failure count. */
  synchronized int failed(KeyspaceSlice slice, long nowNanos) {
    SliceState state = states.get(slice);
    int before = state == null ? 0 : state.failures;
    long pause = RETRY_NANOS_MIN << Math.min(before, DOUBLINGS_MAX);
    long compared = state == null ? nowNanos : state.comparedNanos;
    nextNanos = null;
    states.put(
        slice,
        new SliceState(nowNanos + Math.min(pause, intervalNanos), before + 1, compared, false));
    return before + 1;
  }

  synchronized boolean isEmpty() {
    return states.isEmpty();
  }

  /** Returns the number of slices that are due or have failed. */
  synchronized long left(long nowNanos) {
    return states.values().stream()
        .filter(state -> peerWasUnreachable || state.failures > 0 || state.dueNanos - nowNanos <= 0)
        .count();
  }

  /** Returns the longest time that any slice has gone without a successful comparison. */
  synchronized long ageNanos(long nowNanos) {
    return states.values().stream()
        .mapToLong(state -> nowNanos - state.comparedNanos)
        .max()
        .orElse(0);
  }
}
