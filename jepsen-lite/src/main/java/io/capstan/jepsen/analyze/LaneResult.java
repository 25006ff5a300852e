package io.capstan.jepsen.analyze;

import java.io.PrintStream;

/** The result of checking one lane, or a history without lanes. */
sealed interface LaneResult extends AnalysisResult permits Analysis, TransactionAnalysis {
  /** Returns a summary of the history's size, format and model. */
  String subject();

  /** Prints only the findings that are not VALID. */
  void printExceptions(PrintStream out);
}
