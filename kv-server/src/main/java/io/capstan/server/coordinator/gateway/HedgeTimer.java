package io.capstan.server.coordinator.gateway;

import io.capstan.runtime.Sweeper;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;

/**
 * One periodic sweep over the attempts that may be hedged, instead of a timer for each.
 * Thread-safe.
 */
final class HedgeTimer {
  private static final long SWEEP_MILLIS = 100;

  private final Set<RoutedCall> calls = ConcurrentHashMap.newKeySet();
  private final Sweeper sweeper;

  HedgeTimer(ScheduledExecutorService timers) {
    sweeper =
        new Sweeper(
            timers,
            SWEEP_MILLIS,
            () -> !calls.isEmpty(),
            () -> calls.stream().sorted(RoutedCall.BY_DEADLINE).forEach(RoutedCall::hedgeIfDue));
  }

  void add(RoutedCall call) {
    calls.add(call);
    sweeper.soon();
  }

  void remove(RoutedCall call) {
    calls.remove(call);
  }
}
