package io.capstan.jepsen.run;

import io.capstan.jepsen.nemesis.RegionFault;
import io.capstan.jepsen.nemesis.StallFault;
import io.capstan.jepsen.run.Plan.Step;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** A generator of fault schedules. */
public final class Schedule {
  private static final Duration LEAD_IN = Duration.ofSeconds(4);
  private static final Duration FAULT_MIN = Duration.ofSeconds(7);
  private static final Duration FAULT_MAX = Duration.ofSeconds(9);
  private static final Duration GAP = Duration.ofSeconds(5);
  private static final Duration LEAD_OUT = Duration.ofSeconds(3);

  private Schedule() {}

  /** Returns the number of faults that always fit in the given duration, at least one. */
  public static int faultCapacity(Duration length) {
    long each = FAULT_MAX.plus(GAP).toMillis();
    long first = LEAD_IN.plus(FAULT_MAX).plus(LEAD_OUT).toMillis();
    return (int) Math.max(1, 1 + Math.floorDiv(length.toMillis() - first, each));
  }

  /**
   * Schedules faults round-robin, each lasting seven to nine seconds, a few seconds apart. Stall
   * and region faults last longer by their liveness bound. If the duration is too short for that,
   * one fault covers its middle third.
   *
   * @param faults the fault names; may be empty
   * @param random chooses the fault durations
   */
  public static List<Step> of(List<String> faults, Duration length, RandomGenerator random) {
    List<Step> steps = new ArrayList<>();
    Duration at = LEAD_IN;
    while (!faults.isEmpty()) {
      String fault = faults.get(steps.size() % faults.size());
      Duration lasts =
          Duration.ofMillis(random.nextLong(FAULT_MIN.toMillis(), FAULT_MAX.toMillis() + 1))
              .plus(extension(fault));
      if (at.plus(lasts).plus(LEAD_OUT).compareTo(length) > 0) {
        break;
      }
      steps.add(new Step(fault, at, lasts, List.of()));
      at = at.plus(lasts).plus(GAP);
    }
    if (steps.isEmpty() && !faults.isEmpty()) {
      Duration third = length.dividedBy(3);
      steps.add(new Step(faults.get(0), third, third, List.of()));
    }
    return steps;
  }

  /** Returns the duration in which each of the faults always fits once. */
  public static Duration lengthFor(List<String> faults) {
    return faults.stream()
        .map(fault -> FAULT_MAX.plus(extension(fault)).plus(GAP))
        .reduce(LEAD_IN.plus(LEAD_OUT).minus(GAP), Duration::plus);
  }

  /** Returns the time added to a fault, so that a store cannot pass by waiting for its end. */
  private static Duration extension(String fault) {
    return outlastsBound(fault) ? FaultPhases.bound(fault) : Duration.ZERO;
  }

  /** Returns true if the fault is scheduled for longer than its liveness bound. */
  public static boolean outlastsBound(String fault) {
    return StallFault.of(fault).isPresent() || RegionFault.of(fault).isPresent();
  }
}
