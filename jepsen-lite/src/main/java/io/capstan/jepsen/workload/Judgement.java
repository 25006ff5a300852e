package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.KeyFinding;
import io.capstan.jepsen.checker.transaction.Anomaly;
import io.capstan.jepsen.checker.version.Staleness;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The checker results for one lane.
 *
 * @param verdicts the verdict on each guarantee that the workload tests
 * @param findings the result for each key, if linearizability was checked
 * @param staleness the staleness of reads, if the workload measures it
 * @param anomalies the counterexamples to transactional guarantees
 */
public record Judgement(
    Map<Guarantee, Verdict> verdicts,
    List<KeyFinding> findings,
    Optional<Staleness> staleness,
    List<Anomaly> anomalies) {
  public Judgement {
    verdicts = Collections.unmodifiableMap(new TreeMap<>(verdicts)); // reports need a fixed order
    findings = List.copyOf(findings);
    anomalies = List.copyOf(anomalies);
  }

  /** Creates the results of a workload without transactions. */
  public Judgement(
      Map<Guarantee, Verdict> verdicts, List<KeyFinding> findings, Optional<Staleness> staleness) {
    this(verdicts, findings, staleness, List.of());
  }

  /** Adds the results for other keys, keeping the worse verdict on each guarantee. */
  Judgement and(Judgement other) {
    Map<Guarantee, Verdict> worst = new TreeMap<>(verdicts);
    other.verdicts.forEach((guarantee, verdict) ->
        worst.merge(guarantee, verdict, (one, two) -> Verdict.worst(List.of(one, two))));
    return new Judgement(
        worst,
        Stream.concat(findings.stream(), other.findings.stream()).toList(),
        staleness.or(other::staleness),
        Stream.concat(anomalies.stream(), other.anomalies.stream()).toList());
  }

  /** Returns the verdict on a guarantee, or empty if the workload does not test it. */
  public Optional<Verdict> verdict(Guarantee guarantee) {
    return Optional.ofNullable(verdicts.get(guarantee));
  }
}
