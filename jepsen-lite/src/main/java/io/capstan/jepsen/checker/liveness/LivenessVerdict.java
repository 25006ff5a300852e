package io.capstan.jepsen.checker.liveness;

import io.capstan.jepsen.checker.Verdict;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * A liveness verdict, and whether a rerun could settle it.
 *
 * @param stalled whether the verdict is UNKNOWN only because stalls can explain its misses
 */
public record LivenessVerdict(Verdict verdict, boolean stalled) {
  /** Returns a verdict in which no stall has a part. */
  public static LivenessVerdict of(Verdict.Kind kind, String reason) {
    return new LivenessVerdict(new Verdict(kind, reason), false);
  }

  /**
   * Returns the verdict on a miss that the stalls can explain.
   *
   * @param stalls at least one of them affects the interval of the miss
   */
  public static LivenessVerdict explained(String miss, List<Stall> stalls, long from, long until) {
    List<Stall> during = stalls.stream().filter(stall -> stall.affects(from, until)).toList();
    Stall longest = Collections.max(during, Comparator.comparingLong(Stall::nanos));
    String others = during.size() == 1 ? "" : " and %d more".formatted(during.size() - 1);
    String reason = "%s%s can explain that %s".formatted(longest.describe(), others, miss);
    return new LivenessVerdict(new Verdict(Verdict.Kind.UNKNOWN, reason), true);
  }

  /**
   * Returns the first of the worst verdicts, of which there must be at least one. An UNKNOWN with
   * another cause is worse than a stalled one, so that a stall never hides it.
   */
  public static LivenessVerdict worst(List<LivenessVerdict> verdicts) {
    Comparator<LivenessVerdict> byKind = Comparator.comparing(one -> one.verdict().kind());
    Comparator<LivenessVerdict> order = byKind.thenComparing(one -> !one.stalled());
    return verdicts.stream()
        .reduce((first, next) -> order.compare(next, first) > 0 ? next : first)
        .orElseThrow();
  }

  /** Returns this verdict with a prefix before its reason. */
  public LivenessVerdict prefixedWith(String prefix) {
    return new LivenessVerdict(new Verdict(verdict.kind(), prefix + verdict.reason()), stalled);
  }
}
