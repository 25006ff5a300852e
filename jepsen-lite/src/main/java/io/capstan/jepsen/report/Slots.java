package io.capstan.jepsen.report;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * A run's operations, grouped into equal time intervals by completion time.
 *
 * @param seconds the length of an interval
 * @param slots the intervals in order, from the start of the run
 */
record Slots(double seconds, List<Slot> slots) {
  private static final int SLOTS_MAX = 120;
  private static final double[] LENGTHS = {0.1, 0.25, 0.5, 1, 2, 5, 10, 30, 60, 300, 1800};
  private static final int SUBSECOND_SLOTS_MAX = 30;

  /**
   * The outcome counts of one interval.
   *
   * @param latencies the sorted latencies of the acknowledged operations
   */
  record Slot(int ok, int fail, int info, List<Duration> latencies) {
    Slot {
      latencies = List.copyOf(latencies);
    }

    int all() {
      return ok + fail + info;
    }

    /** Returns the median latency, or zero if there are no samples. */
    Duration median() {
      return latencies.isEmpty() ? Duration.ZERO : latencies.get((latencies.size() - 1) / 2);
    }
  }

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
    return new Slots(seconds, groups.stream().map(Slots::slot).toList());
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

  private static Slot slot(List<Operation> operations) {
    List<Duration> latencies = new ArrayList<>();
    int info = 0;
    for (Operation operation : operations) {
      if (operation.acknowledged()) {
        latencies.add(latency(operation));
      }
      info += operation.end().type() == Event.Type.INFO ? 1 : 0;
    }
    Collections.sort(latencies);
    int ok = latencies.size();
    return new Slot(ok, operations.size() - ok - info, info, latencies);
  }

  static Duration latency(Operation operation) {
    return Duration.ofNanos(operation.end().nanos() - operation.invoke().nanos());
  }
}
