package io.capstan.jepsen.analyze;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.transaction.Anomaly;
import io.capstan.util.JsonWriter;
import java.io.PrintStream;
import java.util.List;

/** The printable result of checking a history. */
sealed interface AnalysisResult permits LaneResult, LaneAnalyses {
  Verdict verdict();

  default List<Anomaly> anomalies() {
    return List.of();
  }

  void print(PrintStream out);

  /** Writes the result as the fields of a JSON object. */
  void write(JsonWriter json);
}
