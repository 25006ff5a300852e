package io.capstan.jepsen.checker.liveness;

import io.capstan.jepsen.history.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * A maximal sequence of adjacent phases in which one node's clients can reach a healthy majority.
 */
record Window(List<Phase> phases) {
  /** Returns the node's windows that outlast their bound. A shorter one proves nothing. */
  static List<Window> of(String node, List<Phase> phases) {
    List<Window> windows = new ArrayList<>();
    int first = 0;
    for (int i = 0; i <= phases.size(); i++) {
      if (i == phases.size() || !phases.get(i).nodes().contains(node)) {
        if (first < i) {
          windows.add(new Window(phases.subList(first, i)));
        }
        first = i + 1;
      }
    }
    return windows.stream()
        .filter(window -> window.exceedsBound(window.fromNanos(), window.untilNanos()))
        .toList();
  }

  long fromNanos() {
    return phases.get(0).fromNanos();
  }

  long untilNanos() {
    return phases.get(phases.size() - 1).untilNanos();
  }

  boolean overlaps(Operation request) {
    return request.invoke().nanos() < untilNanos() && request.end().nanos() >= fromNanos();
  }

  /** Returns true if the interval is longer than the bound of every phase that it overlaps. */
  boolean exceedsBound(long from, long until) {
    return until - from > bound(from, until).toNanos();
  }

  Duration bound(long from, long until) {
    return phases.stream()
        .filter(phase -> overlap(phase, from, until) >= 0)
        .map(Phase::bound)
        .max(Comparator.naturalOrder())
        .orElseThrow();
  }

  /** Returns the phase that covers most of the interval. */
  Phase mainPhase(long from, long until) {
    return Collections.max(phases, Comparator.comparingLong(phase -> overlap(phase, from, until)));
  }

  private static long overlap(Phase phase, long from, long until) {
    return Math.min(until, phase.untilNanos()) - Math.max(from, phase.fromNanos());
  }
}
