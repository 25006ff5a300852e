package io.capstan.jepsen.checker.linear;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.model.Spec;
import io.capstan.jepsen.checker.model.TextSpec;
import io.capstan.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The linearizability check of one key, including the search for the shortest failing prefix.
 *
 * @param calls the calls in invocation order
 */
record KeyChecker<T>(String key, List<Call<T>> calls, Spec<T> spec, Bounds bounds, long endNanos) {
  private record Judged(Finding finding, String method, long steps) {}

  KeyFinding judge() {
    Judged judged = judge(calls);
    Finding finding = judged.finding();
    if (finding.kind() != Verdict.Kind.INVALID) {
      String reason =
          finding.kind() == Verdict.Kind.UNKNOWN
              ? finding.reason()
              : calls.size() + " operations are linearizable";
      return toKeyFinding(judged, new Verdict(finding.kind(), reason), Optional.empty());
    }
    return shortestFailingPrefix(judged);
  }

  private KeyFinding toKeyFinding(
      Judged judged, Verdict verdict, Optional<KeyFinding.Witness> witness) {
    return new KeyFinding(key, verdict, calls.size(), judged.method(), judged.steps(), witness);
  }

  private Judged judge(List<Call<T>> subset) {
    Optional<Finding> zones =
        spec instanceof TextSpec text
            ? ZoneChecker.judge(subset, text.initial())
            : Optional.empty();
    if (zones.isPresent()) {
      return new Judged(zones.get(), "zones", 0);
    }
    Budget budget = new Budget(bounds, endNanos);
    Finding finding = Search.run(subset, spec, budget);
    return new Judged(finding, "search", budget.steps());
  }

  /**
   * Finds the shortest failing prefix by binary search, which works because linearizability is
   * prefix-closed. The first probe is where the search got stuck.
   */
  private KeyFinding shortestFailingPrefix(Judged full) {
    List<Integer> ends = calls.stream().filter(Call::required).map(Call::finish).sorted().toList();
    int high = ends.size() - 1;
    int low = (int) ends.stream().filter(end -> end < full.finding().reached()).count();
    Finding failing = full.finding();
    int guess = low;
    boolean certain = true;
    while (low < high) {
      Finding finding = judge(callsUntil(ends.get(guess))).finding();
      certain &= finding.kind() != Verdict.Kind.UNKNOWN;
      if (finding.kind() == Verdict.Kind.INVALID) {
        failing = finding;
        high = guess;
      } else {
        low = guess + 1;
      }
      guess = (low + high) >>> 1;
    }
    var witness = new KeyFinding.Witness(ends.get(high) + 1, certain, failing.conflict());
    Verdict verdict = new Verdict(Verdict.Kind.INVALID, failing.reason());
    return toKeyFinding(full, verdict, Optional.of(witness));
  }

  /** Returns the calls as of an event index, treating those still in flight as indeterminate. */
  private List<Call<T>> callsUntil(int eventIndex) {
    List<Call<T>> prefix = new ArrayList<>();
    for (Call<T> call : calls) {
      if (call.finish() <= eventIndex) {
        prefix.add(call);
      } else if (call.start() < eventIndex) {
        Operation open = call.operation().stillOpen();
        T step = spec.steps(open).get(key);
        if (step != null) {
          prefix.add(new Call<>(open, step));
        }
      }
    }
    return prefix;
  }
}
