package io.capstan.jepsen.report;

import io.capstan.jepsen.checker.run.ServiceStats;
import io.capstan.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.List;

/**
 * A run's operations, grouped into equal time intervals by completion time.
 *
 * @param seconds the length of an interval
 * @param slots the intervals in order, from the start of the run
 */
record Slots(double seconds, List<ServiceStats> slots) {
  private static final int SLOTS_MAX = 120;
  private static final double[] LENGTHS = {0.1, 0.25, 0.5, 1, 2, 5, 10, 30, 60, 300, 1800};
  private static final int SUBSECOND_SLOTS_MAX = 30;

  Slots {
    slots = List.copyOf(slots);
  }

  static Slots of(List<Operation> operations, RunClock clock) {
    double seconds = length(clock.seconds());
    List<List<Operation>> groups = new ArrayList<>();
    for (int i = 0; i <= (int) (clock.seconds() / seconds); i++) {
      groups.add(new ArrayList<>());
    }
    for (Operation operation : operations) {
      int at = (int) (clock.seconds(operation.end().nanos()) / seconds);
      groups.get(Math.min(at, groups.size() - 1)).add(operation);
    }
    return new Slots(seconds, groups.stream().map(ServiceStats::of).toList());
  }

  /** Returns the interval length: one second, unless that gives too few or too many intervals. */
  private static double length(double runSeconds) {
    for (double length : LENGTHS) {
      boolean fits = runSeconds / length <= (length < 1 ? SUBSECOND_SLOTS_MAX : SLOTS_MAX);
      if (fits) {
        return length;
      }
    }
    return runSeconds / SLOTS_MAX;
  }
}
