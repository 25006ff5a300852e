package io.capstan.jepsen.checker.linear;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.model.Spec;
import io.capstan.jepsen.checker.model.TextSpec;
import io.capstan.jepsen.history.History;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The verdicts of all linearizability algorithms on one key, for comparing them with each other.
 *
 * @param key the key, or empty if the history has no keys
 * @param verdicts the verdicts by algorithm: always {@code search} and {@code naive} (the search
 *     with an unoptimized model), {@code zones} if applicable, and {@code orders} (brute force) if
 *     requested
 */
public record CrossCheck(String key, Map<String, Verdict.Kind> verdicts) {
  public CrossCheck {
    verdicts = Map.copyOf(verdicts);
  }

  /**
   * Checks a history with every algorithm.
   *
   * @param bounds the limits of each search
   * @param orders whether to include the brute-force check, which takes factorial time
   * @return one result per key, in alphabetical order
   */
  public static <T> List<CrossCheck> of(
      History history, Spec<T> spec, Bounds bounds, boolean orders) {
    return Linearizability.callsByKey(history, spec).entrySet().stream()
        .map(entry -> of(entry.getKey(), entry.getValue(), spec, bounds, orders))
        .toList();
  }

  private static <T> CrossCheck of(
      String key, List<Call<T>> calls, Spec<T> spec, Bounds bounds, boolean orders) {
    Map<String, Verdict.Kind> verdicts = new TreeMap<>();
    verdicts.put("search", Search.run(calls, spec, budget(bounds)).kind());
    verdicts.put("naive", Search.run(calls, spec.naive(), budget(bounds)).kind());
    if (spec instanceof TextSpec text) {
      ZoneChecker.judge(calls, text.initial())
          .ifPresent(found -> verdicts.put("zones", found.kind()));
    }
    if (orders) {
      boolean possible = BruteForce.isLinearizable(calls, spec);
      verdicts.put("orders", possible ? Verdict.Kind.VALID : Verdict.Kind.INVALID);
    }
    return new CrossCheck(key, verdicts);
  }

  private static Budget budget(Bounds bounds) {
    return new Budget(bounds, bounds.analysisEndNanos());
  }

  /** Returns true if all algorithms that reached a verdict agree. */
  public boolean agrees() {
    return conclusiveKinds().count() <= 1;
  }

  /** Returns the common verdict, or UNKNOWN if no algorithm reached one or they disagree. */
  public Verdict.Kind agreed() {
    return agrees()
        ? conclusiveKinds().findFirst().orElse(Verdict.Kind.UNKNOWN)
        : Verdict.Kind.UNKNOWN;
  }

  private Stream<Verdict.Kind> conclusiveKinds() {
    return verdicts.values().stream().filter(kind -> kind != Verdict.Kind.UNKNOWN).distinct();
  }
}
