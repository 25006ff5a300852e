package io.capstan.jepsen.analyze;

import io.capstan.client.shell.Terminal;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.run.RunResult;
import picocli.CommandLine.Option;

/** The option that lets the liveness verdict affect the exit code. */
final class LivenessFlag {
  @Option(
      names = "--require-liveness",
      description = "Bases the exit code on the worse of the safety and liveness verdicts.")
  private boolean required;

  boolean isSet() {
    return required;
  }

  /** Returns the exit code of a run, and explains it if the liveness verdict decides it. */
  int exitCode(RunResult result, Terminal terminal) {
    Verdict liveness = result.liveness().verdict();
    if (!required || liveness.kind().compareTo(result.verdict().kind()) <= 0) {
      return Exits.of(result.verdict().kind());
    }
    terminal.warn("liveness is required, but is " + liveness.kind());
    return Exits.of(liveness.kind());
  }
}
