package io.capstan.jepsen.checker.run;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.List;

/**
 * The minimum activity that a run needs for its verdict to be meaningful.
 *
 * @param acknowledgedMin the minimum number of acknowledged operations
 * @param underFaultMin the minimum number of acknowledged operations that overlapped an active
 *     fault
 * @param finalReadsMin the minimum number of acknowledged reads after the last fault healed
 */
public record Sufficiency(int acknowledgedMin, int underFaultMin, int finalReadsMin) {
  /**
   * An interval during which a fault was observed to be in effect.
   *
   * @param fromNanos the start, on the history's clock
   * @param untilNanos the time at which the fault was observed to have healed
   */
  public record ActiveInterval(String fault, long fromNanos, long untilNanos) {
    public ActiveInterval {
      if (fromNanos > untilNanos) {
        throw new IllegalArgumentException(
            fault + " healed at " + untilNanos + " before it took effect at " + fromNanos);
      }
    }

    boolean overlaps(Operation operation) {
      return operation.invoke().nanos() < untilNanos && operation.end().nanos() > fromNanos;
    }
  }

  /**
   * Checks that a run meets the minimums and that every scheduled fault took effect.
   *
   * @param operations all operations of the run
   * @param scheduled the names of the scheduled faults
   * @param intervals the intervals during which faults were in effect
   * @return VALID, or UNKNOWN with a list of the unmet requirements
   */
  public Verdict judge(
      List<Operation> operations, List<String> scheduled, List<ActiveInterval> intervals) {
    List<Operation> ok = operations.stream().filter(Operation::acknowledged).toList();
    List<String> missing = new ArrayList<>();
    require(missing, ok.size(), acknowledgedMin, "acknowledged operations");
    for (String fault : scheduled) {
      if (intervals.stream().noneMatch(interval -> interval.fault().equals(fault))) {
        missing.add("the fault " + fault + " had no observed effect");
      }
    }
    if (!scheduled.isEmpty()) {
      long during =
          ok.stream()
              .filter(one -> intervals.stream().anyMatch(interval -> interval.overlaps(one)))
              .count();
      require(missing, during, underFaultMin, "acknowledged operations during a fault");
    }
    long healed =
        intervals.stream().mapToLong(ActiveInterval::untilNanos).max().orElse(Long.MIN_VALUE);
    long last = ok.stream().filter(one -> isRead(one) && one.invoke().nanos() >= healed).count();
    require(missing, last, finalReadsMin, "reads after the last fault had healed");
    return missing.isEmpty()
        ? new Verdict(Verdict.Kind.VALID, ok.size() + " acknowledged operations")
        : new Verdict(Verdict.Kind.UNKNOWN, String.join("; ", missing));
  }

  private static void require(List<String> missing, long count, int min, String what) {
    if (count < min) {
      missing.add("%d %s, fewer than %d".formatted(count, what, min));
    }
  }

  private static boolean isRead(Operation operation) {
    String verb = operation.invoke().operation();
    return verb.startsWith("read") || verb.equals("get") || verb.equals("r");
  }
}
