package io.capstan.jepsen.lab;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.runtime.Ticker;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntFunction;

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
  static final String ERROR = "ERROR";

  /**
   * Runs a seed, and exactly once more if it failed only through liveness misses that stalls can
   * explain.
   *
   * @param attempt runs the attempt with the given number, 1 or 2, in a directory of its own, and
   *     returns its result, or empty if it timed out
   * @param log receives the reason for a rerun
   * @return true if the last attempt had the expected outcome
   */
  boolean withOneRerun(IntFunction<Optional<ResultLine>> attempt, Consumer<String> log) {
    Optional<ResultLine> last = attempt.apply(1);
    if (last.isPresent() && LabLiveness.deservesRerun(last.get().outcome())) {
      log.accept(
          "%s seed %d: liveness is UNKNOWN because of a stall; running the seed once more"
              .formatted(lab.name(), last.get().seed()));
      last = attempt.apply(2);
    }
    return last.filter(line -> line.outcome().asExpected()).isPresent();
  }

  ResultLine run(long seed, boolean brief, int attempt, LabContext context) {
    Instant begun = clock.instant().truncatedTo(ChronoUnit.SECONDS);
    long start = ticker.nanos();
    Outcome outcome =
        lab instanceof LivenessLab
            ? outcomeWithLiveness(seed, brief, attempt, context)
            : outcome(seed, brief, context);
    Duration elapsed = Duration.ofNanos(ticker.nanos() - start);
    String java = Runtime.version().toString();
    return new ResultLine(lab.name(), commit, seed, outcome, elapsed, java, begun);
  }

  private Outcome outcomeWithLiveness(long seed, boolean brief, int attempt, LabContext context) {
    LabLiveness liveness = context.liveness();
    Outcome outcome = liveness.measuring(() -> outcome(seed, brief, context));
    liveness.noiseSummary().ifPresent(noise -> context.progress().accept("noise: " + noise));
    Verdict verdict = liveness.verdict();
    context.progress().accept("liveness: " + verdict.kind() + ", " + verdict.reason());
    return liveness.addTo(outcome, requiresLiveness, /* mayRerun= */ attempt == 1);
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
