package io.capstan.jepsen.checker;

import io.capstan.jepsen.history.Operation;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The checker for a grow-only collection. The final read must contain every acknowledged {@code
 * add} or {@code append}, and no element that was never added or whose add failed. Each value must
 * be added only once.
 *
 * @param acknowledged the elements that must be present
 * @param unknown the elements that may be present
 */
public record SetChecker(Set<String> acknowledged, Set<String> unknown) {
  private static final int SHOWN_MAX = 5;
  private static final Set<String> ADDS = Set.of("add", "append");

  public SetChecker {
    acknowledged = Set.copyOf(acknowledged);
    unknown = Set.copyOf(unknown);
  }

  /**
   * Returns a checker for all elements added in a history, regardless of key.
   *
   * @throws IllegalArgumentException if a value was added twice
   */
  public static SetChecker of(List<Operation> operations) {
    Set<String> added = new HashSet<>();
    Set<String> acknowledged = new HashSet<>();
    Set<String> unknown = new HashSet<>();
    for (Operation operation : operations) {
      String value = operation.invoke().value();
      if (!ADDS.contains(operation.invoke().operation()) || value == null) {
        continue;
      }
      if (!added.add(value)) {
        throw new IllegalArgumentException("\"" + value + "\" was added twice");
      }
      if (operation.acknowledged()) {
        acknowledged.add(value);
      } else if (operation.unknown()) {
        unknown.add(value);
      }
    }
    return new SetChecker(acknowledged, unknown);
  }

  public static Map<String, SetChecker> byKey(List<Operation> operations) {
    Map<String, SetChecker> byKey = new TreeMap<>();
    operations.stream()
        .collect(Collectors.groupingBy(operation -> operation.invoke().key()))
        .forEach((key, onKey) -> byKey.put(key, of(onKey)));
    return byKey;
  }

  /**
   * Checks that every read contains all elements acknowledged at least {@code max} before the read
   * began.
   *
   * @param max the staleness bound; zero requires all elements acknowledged before the read
   */
  public static Verdict withinBound(List<Operation> operations, Duration max) {
    Tally reads = new Tally("reads");
    operations.stream()
        .collect(Collectors.groupingBy(operation -> operation.invoke().key()))
        .forEach((key, onKey) -> withinBound(onKey, max, reads));
    return reads.verdict();
  }

  private static void withinBound(List<Operation> onKey, Duration max, Tally reads) {
    List<Operation> adds =
        onKey.stream()
            .filter(one -> ADDS.contains(one.invoke().operation()) && one.acknowledged())
            .toList();
    for (Operation read : Convergence.reads(onKey, 0)) {
      Set<String> found = Set.copyOf(Elements.of(read.end().value()));
      long since = read.invoke().nanos() - max.toNanos();
      Optional<Operation> missed =
          adds.stream()
              .filter(add -> add.finish() < read.start() && add.end().nanos() <= since)
              .filter(add -> !found.contains(String.valueOf(add.invoke().value())))
              .findFirst();
      reads.record(
          missed.isPresent(), read + " misses " + missed.map(Operation::toString).orElse(""));
    }
  }

  /** Returns the acknowledged elements that are missing. */
  public Set<String> lost(Set<String> found) {
    return minus(acknowledged, found);
  }

  /** Returns the found elements that were never added or whose add failed. */
  public Set<String> unexpected(Set<String> found) {
    return minus(minus(found, acknowledged), unknown);
  }

  /** Checks the final contents of the collection. */
  public Verdict check(Set<String> found) {
    Set<String> lost = lost(found);
    Set<String> unexpected = unexpected(found);
    String reason =
        "%d acknowledged, %d unknown, %d found, %d lost%s, %d never added%s"
            .formatted(
                acknowledged.size(),
                unknown.size(),
                found.size(),
                lost.size(),
                examples(lost),
                unexpected.size(),
                examples(unexpected));
    if (!lost.isEmpty() || !unexpected.isEmpty()) {
      return new Verdict(Verdict.Kind.INVALID, reason);
    }
    return new Verdict(acknowledged.isEmpty() ? Verdict.Kind.UNKNOWN : Verdict.Kind.VALID, reason);
  }

  private static Set<String> minus(Set<String> from, Set<String> removed) {
    Set<String> left = new TreeSet<>(from);
    left.removeAll(removed);
    return left;
  }

  private static String examples(Set<String> values) {
    return values.isEmpty()
        ? ""
        : values.stream().limit(SHOWN_MAX).collect(Collectors.joining(", ", " (", ")"));
  }
}
