package io.capstan.jepsen.checker.linear;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.model.Spec;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.MalformedHistoryException;
import io.capstan.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The linearizability checker, which verifies for each key that every operation appears to take
 * effect atomically between its invocation and its response. An indeterminate operation may take
 * effect at any later time or never, and a failed one has no effect.
 */
public final class Linearizability {
  private Linearizability() {}

  /**
   * Checks a history.
   *
   * @return one result per key, in alphabetical order
   * @throws MalformedHistoryException if the history is malformed or has an operation unknown to
   *     the spec
   */
  public static <T> List<KeyFinding> check(History history, Spec<T> spec, Bounds bounds) {
    long endNanos = bounds.analysisEndNanos();
    List<KeyFinding> findings = new ArrayList<>();
    callsByKey(history, spec)
        .forEach((key, calls) ->
            findings.add(new KeyChecker<>(key, calls, spec, bounds, endNanos).judge()));
    return findings;
  }

  /** Returns the worst verdict of all keys, or VALID if there are no keys. */
  public static Verdict overall(List<KeyFinding> findings) {
    return Verdict.worst(findings.stream().map(KeyFinding::verdict).toList());
  }

  static <T> Map<String, List<Call<T>>> callsByKey(History history, Spec<T> spec) {
    Map<String, List<Call<T>>> byKey = new TreeMap<>();
    for (Operation operation : history.operations()) {
      if (operation.end().type() != Event.Type.FAIL) {
        steps(history, spec, operation)
            .forEach((key, step) ->
                byKey
                    .computeIfAbsent(key, added -> new ArrayList<>())
                    .add(new Call<>(operation, step)));
      }
    }
    return byKey;
  }

  private static <T> Map<String, T> steps(History history, Spec<T> spec, Operation operation) {
    try {
      return spec.steps(operation);
    } catch (IllegalArgumentException e) {
      throw history.malformedAt(operation.start(), String.valueOf(e.getMessage()));
    }
  }
}
