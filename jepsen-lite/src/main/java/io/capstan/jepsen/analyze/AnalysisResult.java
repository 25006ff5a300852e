package io.capstan.jepsen.analyze;

import com.fasterxml.jackson.core.JsonGenerator;
import io.capstan.jepsen.checker.Verdict;
import java.io.IOException;
import java.io.PrintStream;

/** The printable result of checking a history. */
sealed interface AnalysisResult permits Analysis, LaneAnalyses {
  Verdict verdict();

  void print(PrintStream out);

  /** Writes the result as the fields of a JSON object. */
  void write(JsonGenerator json) throws IOException;
}
