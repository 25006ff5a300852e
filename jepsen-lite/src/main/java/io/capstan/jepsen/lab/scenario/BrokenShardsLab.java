package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RunResult;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A lab that verifies that the harness detects bugs injected into splits and merges. Each seed runs
 * one plan twice: broken servers must be INVALID, and correct ones VALID. Brief mode changes
 * nothing.
 */
public final class BrokenShardsLab implements Lab {
  /** A server fault, and the workload and faults that expose it. */
  private record Bug(String name, String workload, List<String> faults) {}

  private static final List<Bug> BUGS =
      List.of(
          new Bug("migrate-without-outcomes", "counter", List.of("split-retry", "merge-retry")),
          new Bug("source-keeps-serving", "counter", List.of("split-stall", "merge-stall")));
  private static final int NODES = 3;
  private static final int PROCESSES = 15;
  private static final int RATE = 150;
  private static final Duration LENGTH = Duration.ofSeconds(30);
  private static final Sufficiency ENOUGH = new Sufficiency(1_000, 100, 1);

  /** Long enough that clients are still retrying when a slow machine switches the routing. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  @Override
  public String name() {
    return "broken-shards";
  }

  @Override
  public String description() {
    return "the harness detects bugs injected into splits and merges";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofSeconds(100);
  }

  @Override
  public Seeds defaultSeeds() {
    return Seeds.parse("0..9");
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws IOException {
    Bug bug = BUGS.get((int) (seed % BUGS.size()));
    Plan plan =
        LabRuns.plan(
            bug.workload(), List.of("strong"), bug.faults(), NODES, PROCESSES, RATE, LENGTH, seed);
    RunResult broken = LabRuns.run(plan, List.of(bug.name()), ENOUGH, TIMEOUT, context);
    Verdict control = LabRuns.run(plan, List.of(), ENOUGH, TIMEOUT, context).verdict();
    Verdict verdict = broken.verdict();
    return new Outcome(
        LabRuns.acknowledged(broken),
        verdict.kind().name().toLowerCase(Locale.ROOT),
        verdict.kind() == Verdict.Kind.INVALID && control.isValid(),
        Map.of(
            "mode",
            bug.name(),
            "found",
            String.join(", ", BrokenLab.found(broken)),
            "because",
            verdict.reason(),
            "control",
            control.kind() + ": " + control.reason()));
  }
}
