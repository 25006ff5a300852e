package io.capstan.jepsen.report;

import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.run.RunResult;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The time span of a fault, in seconds on the run's clock.
 *
 * @param label the fault's number, starting at 1, and name
 * @param activeFrom when the fault was observed to take effect; later than {@code until} if it
 *     never was
 * @param until when recovery was observed; failing that, the end of the run, or the end of the
 *     fault if it never took effect
 * @param hit the nodes that the fault targeted or cut off from a majority
 */
record FaultSpan(String label, double injected, double activeFrom, double until, Set<String> hit) {
  FaultSpan {
    hit = Set.copyOf(hit);
  }

  static List<FaultSpan> of(RunResult result, RunClock clock) {
    List<FaultSpan> spans = new ArrayList<>();
    for (Injection injection : result.injections()) {
      String label = (spans.size() + 1) + " " + PlainText.abbreviate(injection.fault());
      spans.add(
          new FaultSpan(
              label,
              clock.seconds(injection.injectedNanos()),
              seconds(injection.bitNanos(), clock, Double.MAX_VALUE),
              until(injection, clock),
              hit(injection, result.nodes().size())));
    }
    return spans;
  }

  private static double until(Injection injection, RunClock clock) {
    boolean tookEffect = injection.bitNanos().isPresent();
    double unhealed = tookEffect ? clock.seconds() : clock.seconds(injection.endedNanos());
    return seconds(injection.healedNanos(), clock, unhealed);
  }

  private static double seconds(OptionalLong nanos, RunClock clock, double otherwise) {
    return nanos.isPresent() ? clock.seconds(nanos.getAsLong()) : otherwise;
  }

  private static Set<String> hit(Injection injection, int nodes) {
    Set<String> hit = new HashSet<>(injection.nodes());
    injection.sides().stream().filter(side -> 2 * side.size() <= nodes).forEach(hit::addAll);
    return hit;
  }

  boolean tookEffect() {
    return activeFrom <= until;
  }

  /** Returns when the fault took effect, or the end of the span if it never did. */
  double waitedUntil() {
    return Math.min(activeFrom, until);
  }

  /** Returns the tooltip text. */
  String title() {
    String prefix = "fault " + label + ": injected at " + Numbers.seconds(injected);
    return tookEffect()
        ? prefix
            + ", took effect at "
            + Numbers.seconds(activeFrom)
            + ", until "
            + Numbers.seconds(until)
        : prefix + ", no effect observed";
  }
}
