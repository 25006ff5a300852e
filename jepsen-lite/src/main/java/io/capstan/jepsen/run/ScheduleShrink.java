package io.capstan.jepsen.run;

import io.capstan.jepsen.run.Plan.Step;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * A minimizer of failing fault schedules, based on delta debugging (ddmin, Zeller and Hildebrandt
 * 2002). It first tries removing all faults, then ever smaller subsets, and finally halves the
 * durations of the remaining faults.
 *
 * <p>Runs are nondeterministic, so a schedule that passed might fail next time. The resulting
 * schedule has failed at least once.
 */
public final class ScheduleShrink {
  /** The minimum fault duration, which leaves time for the fault to take effect. */
  private static final Duration SHORTEST = Duration.ofSeconds(2);

  /**
   * A minimized schedule.
   *
   * @param runs the number of runs executed
   * @param ended true if all smaller candidates were tried, false if the run limit was reached
   *     first
   */
  public record Shrunk(List<Step> steps, int runs, boolean ended) {
    public Shrunk {
      steps = List.copyOf(steps);
    }
  }

  private final Predicate<List<Step>> fails;
  private final int runsMax;
  private final Set<List<Step>> tried = new HashSet<>();
  private boolean limitReached;

  private ScheduleShrink(Predicate<List<Step>> fails, int runsMax) {
    this.fails = fails;
    this.runsMax = runsMax;
  }

  /**
   * Minimizes a schedule.
   *
   * @param steps the schedule of a failed run
   * @param fails executes a run with the given faults, and returns true if it failed in the same
   *     way
   * @param runsMax the maximum number of runs
   */
  public static Shrunk of(List<Step> steps, Predicate<List<Step>> fails, int runsMax) {
    ScheduleShrink shrink = new ScheduleShrink(fails, runsMax);
    List<Step> remaining = shrink.shortenFaults(shrink.removeFaults(List.copyOf(steps)));
    return new Shrunk(remaining, shrink.tried.size(), !shrink.limitReached);
  }

  private List<Step> removeFaults(List<Step> steps) {
    if (!steps.isEmpty() && fails(List.of())) {
      return List.of();
    }
    List<Step> remaining = steps;
    int parts = 2;
    while (remaining.size() >= parts) {
      List<Step> smaller = failingSubset(remaining, parts);
      if (smaller.size() < remaining.size()) {
        remaining = smaller;
        parts = Math.max(2, Math.min(parts - 1, remaining.size()));
      } else if (parts == remaining.size()) {
        return remaining;
      } else {
        parts = Math.min(2 * parts, remaining.size());
      }
    }
    return remaining;
  }

  /**
   * Splits the schedule into {@code parts} subsets and returns the first subset or complement that
   * fails. Returns the input if none does.
   */
  private List<Step> failingSubset(List<Step> remaining, int parts) {
    List<List<Step>> candidates = new ArrayList<>();
    List<List<Step>> complements = new ArrayList<>();
    for (int part = 0; part < parts; part++) {
      List<Step> one =
          remaining.subList(part * remaining.size() / parts, (part + 1) * remaining.size() / parts);
      List<Step> rest = new ArrayList<>(remaining);
      rest.removeAll(one);
      candidates.add(one);
      complements.add(rest);
    }
    candidates.addAll(complements);
    return candidates.stream().filter(this::fails).findFirst().map(List::copyOf).orElse(remaining);
  }

  private List<Step> shortenFaults(List<Step> steps) {
    List<Step> remaining = new ArrayList<>(steps);
    for (int i = 0; i < remaining.size(); i++) {
      for (boolean stillFails = true; stillFails; ) {
        Step step = remaining.get(i);
        Duration half = step.length().dividedBy(2);
        List<Step> candidate = new ArrayList<>(remaining);
        candidate.set(i, new Step(step.fault(), step.at(), half, step.on()));
        stillFails = half.compareTo(SHORTEST) >= 0 && fails(candidate);
        remaining = stillFails ? candidate : remaining;
      }
    }
    return remaining;
  }

  private boolean fails(List<Step> steps) {
    List<Step> candidate = List.copyOf(steps);
    if (tried.contains(candidate)) {
      return false;
    } else if (tried.size() == runsMax) {
      limitReached = true;
      return false;
    }
    tried.add(candidate);
    return fails.test(candidate);
  }
}
