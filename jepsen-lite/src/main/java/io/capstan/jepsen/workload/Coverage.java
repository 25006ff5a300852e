package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Operation;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The cases that a history must contain, so that a VALID verdict is not vacuous. Not thread-safe.
 */
final class Coverage {
  static final int CASES_MIN = 3;

  private final List<Operation> operations;
  private final Map<String, Long> counts = new LinkedHashMap<>();

  Coverage(List<Operation> operations) {
    this.operations = operations;
  }

  /** Requires operations of the kind that the plural noun phrase describes. */
  Coverage require(String cases, Predicate<Operation> isCase) {
    counts.put(cases, operations.stream().filter(isCase).count());
    return this;
  }

  /** Requires acknowledged operations with each of these names. */
  Coverage requireAcknowledged(List<String> verbs) {
    verbs.forEach(
        verb -> require(verb, one -> one.acknowledged() && one.invoke().operation().equals(verb)));
    return this;
  }

  /** Adds the counts to a VALID verdict, or makes it UNKNOWN if any is too low. */
  Verdict qualify(Verdict verdict) {
    if (!verdict.isValid()) {
      return verdict;
    }
    String rare = describeBelow(CASES_MIN);
    return rare.isEmpty()
        ? new Verdict(Verdict.Kind.VALID, verdict.reason() + "; " + describeBelow(Long.MAX_VALUE))
        : new Verdict(
            Verdict.Kind.UNKNOWN,
            "%s, fewer than %d; run for longer, or with more --processes"
                .formatted(rare, CASES_MIN));
  }

  private String describeBelow(long limit) {
    return counts.entrySet().stream()
        .filter(count -> count.getValue() < limit)
        .map(count -> count.getValue() + " " + count.getKey())
        .collect(Collectors.joining(", "));
  }
}
