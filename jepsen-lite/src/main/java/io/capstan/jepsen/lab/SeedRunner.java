package io.capstan.jepsen.lab;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.runtime.Ticker;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Map;

/**
 * A runner that executes and times individual seeds of a lab.
 *
 * @param err receives the stack trace if a seed throws
 * @param requiresLiveness whether a seed fails unless its liveness verdict is VALID
 */
public record SeedRunner(
    Lab lab,
    String commit,
    Ticker ticker,
    InstantSource clock,
    PrintStream err,
    boolean requiresLiveness) {
  private static final String ERROR = "ERROR";

  ResultLine run(long seed, boolean brief, LabContext context) {
    Instant begun = clock.instant().truncatedTo(ChronoUnit.SECONDS);
    long start = ticker.nanos();
    Outcome outcome = outcome(seed, brief, context);
    if (lab instanceof LivenessLab) {
      Verdict liveness = context.liveness().verdict();
      context.progress().accept("liveness: " + liveness.kind() + ", " + liveness.reason());
      outcome = context.liveness().addTo(outcome, requiresLiveness);
    }
    Duration elapsed = Duration.ofNanos(ticker.nanos() - start);
    String java = Runtime.version().toString();
    return new ResultLine(lab.name(), commit, seed, outcome, elapsed, java, begun);
  }

  private Outcome outcome(long seed, boolean brief, LabContext context) {
    try {
      return lab.run(seed, brief, context);
    } catch (Exception | AssertionError e) {
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      e.printStackTrace(err);
      return new Outcome(0, ERROR, false, Map.of("error", e.toString()));
    }
  }
}
