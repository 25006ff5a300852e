package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.checker.Verdict;
import java.util.List;

/**
 * The result of a transactional checker.
 *
 * @param anomalies one example of each type found; empty unless the verdict is INVALID
 */
public record TransactionFindings(Verdict verdict, List<Anomaly> anomalies) {
  public TransactionFindings {
    anomalies = List.copyOf(anomalies);
  }

  /** Returns INVALID if there are anomalies, and otherwise the given verdict. */
  static TransactionFindings of(List<Anomaly> anomalies, Verdict otherwise) {
    return new TransactionFindings(
        anomalies.isEmpty()
            ? otherwise
            : new Verdict(Verdict.Kind.INVALID, anomalies.get(0).headline()),
        anomalies);
  }
}
