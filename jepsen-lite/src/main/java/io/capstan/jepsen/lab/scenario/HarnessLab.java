package io.capstan.jepsen.lab.scenario;

import static java.util.stream.Collectors.joining;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.ResultLine;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RunResult;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A base class for labs that run the Jepsen harness against unmodified servers under faults. No run
 * may be INVALID. One in twenty may be UNKNOWN, because a busy machine can serve too few requests.
 */
abstract class HarnessLab implements LivenessLab {
  private static final int SEEDS_PER_UNKNOWN = 20;

  private static final Sufficiency ENOUGH = new Sufficiency(2_000, 200, 1);
  private static final Sufficiency ENOUGH_BRIEFLY = new Sufficiency(300, 30, 1);

  /** Returns the plan for a seed. A brief run has time for only one fault. */
  abstract Plan plan(long seed, boolean brief);

  Sufficiency enough(boolean brief) {
    return brief ? ENOUGH_BRIEFLY : ENOUGH;
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(2);
  }

  @Override
  public Seeds defaultSeeds() {
    return Seeds.parse("1..20");
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws IOException {
    Plan plan = plan(seed, brief);
    RunResult result = LabRuns.run(plan, List.of(), enough(brief), context);
    return outcome(plan, result);
  }

  Outcome outcome(Plan plan, RunResult result) {
    Verdict verdict = result.verdict();
    return new Outcome(
        LabRuns.acknowledged(result),
        word(verdict.kind()),
        verdict.kind() != Verdict.Kind.INVALID,
        Map.of(
            "workload",
            plan.workload(),
            "fault",
            plan.steps().stream().map(Plan.Step::fault).distinct().collect(joining(",")),
            "failures",
            LabRuns.failures(result),
            "because",
            verdict.reason()));
  }

  @Override
  public boolean keepsFiles(ResultLine line) {
    return !line.outcome().asExpected()
        || !line.outcome().verdict().equals(word(Verdict.Kind.VALID));
  }

  @Override
  public List<String> objections(Collection<ResultLine> lines) {
    List<String> objections = new ArrayList<>(LivenessLab.super.objections(lines));
    String word = word(Verdict.Kind.UNKNOWN);
    long unknown = lines.stream().filter(line -> line.outcome().verdict().equals(word)).count();
    long allowed = Math.max(1, lines.size() / SEEDS_PER_UNKNOWN);
    if (unknown > allowed) {
      objections.add("%d seeds unknown, at most %d allowed".formatted(unknown, allowed));
    }
    return objections;
  }

  private static String word(Verdict.Kind kind) {
    return kind.name().toLowerCase(Locale.ROOT);
  }
}
