package io.capstan.jepsen.checker;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The checker for a grow-only counter. The final value must be at least the sum of the acknowledged
 * increments, and at most that sum plus the indeterminate increments. The value of an {@code
 * increment} is its delta.
 *
 * @param operations the number of increments
 * @param acknowledged the sum of the acknowledged increments
 * @param unknown the sum of the indeterminate increments
 */
public record CounterChecker(int operations, long acknowledged, long unknown) {
  private static final CounterChecker NOTHING = new CounterChecker(0, 0, 0);

  /**
   * Returns a checker for each key that has increments.
   *
   * @throws IllegalArgumentException if an increment is less than 1
   */
  public static Map<String, CounterChecker> byKey(List<Operation> operations) {
    Map<String, CounterChecker> counters = new TreeMap<>();
    for (Operation operation : operations) {
      Event invoke = operation.invoke();
      if (invoke.operation().equals("increment")) {
        long delta = delta(invoke.value());
        long acknowledged = operation.acknowledged() ? delta : 0;
        long unknown = operation.unknown() ? delta : 0;
        counters.merge(
            invoke.key(), new CounterChecker(1, acknowledged, unknown), CounterChecker::plus);
      }
    }
    return counters;
  }

  public static CounterChecker of(List<Operation> operations, String key) {
    return byKey(operations).getOrDefault(key, NOTHING);
  }

  private CounterChecker plus(CounterChecker other) {
    return new CounterChecker(
        operations + other.operations, acknowledged + other.acknowledged, unknown + other.unknown);
  }

  /** Returns true if the final value is below the lower bound, so increments were lost. */
  public boolean isBelowMinimum(long value) {
    return value < acknowledged;
  }

  /** Returns true if the final value is above the upper bound. */
  public boolean isAboveMaximum(long value) {
    return value - acknowledged > unknown;
  }

  /** Returns a human-readable comparison of the value with its bounds. */
  public String reason(long value) {
    return "the counter is %d; %d was acknowledged, %d more is unknown"
        .formatted(value, acknowledged, unknown);
  }

  public Verdict check(long value) {
    if (operations == 0) {
      return new Verdict(Verdict.Kind.UNKNOWN, "nothing was counted; " + reason(value));
    }
    boolean inBounds = !isBelowMinimum(value) && !isAboveMaximum(value);
    return new Verdict(inBounds ? Verdict.Kind.VALID : Verdict.Kind.INVALID, reason(value));
  }

  private static long delta(@Nullable String value) {
    long delta = value == null ? 0 : Long.parseLong(value);
    if (delta < 1) {
      throw new IllegalArgumentException("an increment by " + value + "; it must be 1 or more");
    }
    return delta;
  }
}
