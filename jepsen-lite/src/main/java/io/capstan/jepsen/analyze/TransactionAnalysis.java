package io.capstan.jepsen.analyze;

import io.capstan.client.html.Markup;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.transaction.Anomaly;
import io.capstan.jepsen.checker.transaction.TransactionFindings;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.report.AnomalyReport;
import io.capstan.util.JsonWriter;
import java.io.PrintStream;
import java.util.List;

/**
 * The result of checking a history of multi-key transactions.
 *
 * @param perKey the history, its format and model, and any results for single keys
 * @param consistency the name of the checked guarantee
 */
record TransactionAnalysis(Analysis perKey, String consistency, TransactionFindings findings)
    implements LaneResult {
  @Override
  public Verdict verdict() {
    return findings.verdict();
  }

  @Override
  public List<Anomaly> anomalies() {
    return findings.anomalies();
  }

  private long transactions() {
    return perKey.history().events().stream()
        .filter(event -> event.type() == Event.Type.INVOKE)
        .count();
  }

  @Override
  public String subject() {
    return "%d transactions, format %s, model %s, %s"
        .formatted(transactions(), perKey.format().word(), perKey.model(), consistency);
  }

  @Override
  public void print(PrintStream out) {
    out.println(subject());
    printFindings(out);
    out.println(verdict().kind());
  }

  @Override
  public void printExceptions(PrintStream out) {
    if (!verdict().isValid()) {
      printFindings(out);
    }
  }

  private void printFindings(PrintStream out) {
    if (anomalies().isEmpty()) {
      out.println(Markup.visible(verdict().reason()));
    }
    new AnomalyReport(anomalies()).lines().forEach(out::println);
  }

  @Override
  public void write(JsonWriter json) {
    perKey.write(json, verdict());
    json.field("consistency", consistency)
        .field("transactions", transactions())
        .raw("anomalies", new AnomalyReport(anomalies()).json().toString());
  }
}
