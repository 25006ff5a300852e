package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.checker.transaction.Anomaly;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.ResultLine;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RunResult;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A lab that verifies that the harness detects bugs injected into the commit protocol. Contention
 * alone exposes them, so there are no other faults. Brief mode changes nothing.
 */
public final class BrokenTransactionsLab implements Lab {
  private static final List<String> BUGS =
      List.of("no-read-validation", "intents-visible", "commit-before-prepares");
  private static final int NODES = 3;
  private static final int PROCESSES = 5;

  /** A request rate at which clients rarely pause, so that transactions overlap. */
  private static final int RATE = 1_000;

  private static final Duration LENGTH = Duration.ofSeconds(5);

  /**
   * A slow machine runs for longer, so that the chance of detection does not depend on its speed.
   */
  private static final Sufficiency ENOUGH = new Sufficiency(600, 0, 1);

  @Override
  public String name() {
    return "broken-transactions";
  }

  @Override
  public String description() {
    return "the harness detects bugs injected into the commit protocol";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofSeconds(20);
  }

  @Override
  public Seeds defaultSeeds() {
    return Seeds.parse("0..29");
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws IOException {
    String bug = BUGS.get(Math.floorMod(seed, BUGS.size()));
    Plan plan =
        LabRuns.plan(
            "list-append", List.of("strong"), List.of(), NODES, PROCESSES, RATE, LENGTH, seed);
    RunResult result = LabRuns.runCold(plan, List.of(bug), ENOUGH, context);
    Verdict verdict = result.verdict();
    String found =
        result.lanes().get(0).judgement().anomalies().stream()
            .map(Anomaly::type)
            .collect(Collectors.joining(", "));
    return new Outcome(
        LabRuns.acknowledged(result),
        verdict.kind().name().toLowerCase(Locale.ROOT),
        verdict.kind() == Verdict.Kind.INVALID,
        Map.of("mode", bug, "found", found, "because", verdict.reason()));
  }

  @Override
  public List<String> objections(Collection<ResultLine> lines) {
    return BrokenLab.missedTooOften(lines);
  }
}
