package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RunResult;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A lab that runs the bank and list-append workloads together under every kind of fault in turn.
 * Each seed must be VALID, which also requires that all faults took effect, no intent remains, and
 * the replicas agree.
 */
public final class TransactionsLab implements LivenessLab {
  private static final int NODES = 3;
  private static final int PROCESSES = 10;
  private static final int RATE = 80;
  private static final Duration FAULT = Duration.ofSeconds(4);
  private static final Duration GAP = Duration.ofSeconds(3);
  private static final List<String> INTERRUPTIONS = List.of("", "-kill", "-partition");
  private static final Sufficiency ENOUGH = new Sufficiency(1_500, 150, 1);
  private static final Sufficiency ENOUGH_BRIEFLY = new Sufficiency(1_200, 30, 1);

  @Override
  public String name() {
    return "transactions";
  }

  @Override
  public String description() {
    return "transactions across shards are strictly serializable under faults";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofSeconds(90);
  }

  @Override
  public Seeds defaultSeeds() {
    return Seeds.parse("1..10");
  }

  static Plan plan(long seed, boolean brief) {
    List<String> faults =
        new ArrayList<>(
            List.of(
                "kill-leader",
                "split" + interruption(seed),
                "pause-leader",
                "clock-jump",
                "partition-leader",
                "merge" + interruption(seed - 1)));
    Collections.rotate(faults, Math.floorMod(seed, faults.size()));
    List<Plan.Step> steps = new ArrayList<>();
    Duration at = GAP;
    for (String fault : brief ? faults.subList(0, 1) : faults) {
      steps.add(new Plan.Step(fault, at, FAULT, List.of()));
      at = at.plus(FAULT).plus(GAP);
    }
    return LabRuns.plan(
            "transactions", List.of("strong"), List.of(), NODES, PROCESSES, RATE, at, seed)
        .with(steps);
  }

  private static String interruption(long number) {
    return INTERRUPTIONS.get(Math.floorMod(number, INTERRUPTIONS.size()));
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws IOException {
    RunResult result =
        LabRuns.run(plan(seed, brief), List.of(), brief ? ENOUGH_BRIEFLY : ENOUGH, context);
    Verdict verdict = result.verdict();
    Map<String, String> details = new TreeMap<>();
    result
        .lanes()
        .get(0)
        .judgement()
        .verdicts()
        .forEach((guarantee, found) -> details.put(guarantee.word(), found.reason()));
    details.put(
        "fault",
        result.injections().stream().map(Injection::fault).collect(Collectors.joining(",")));
    details.put("failures", LabRuns.failures(result));
    details.put("because", verdict.reason());
    return new Outcome(
        LabRuns.acknowledged(result),
        verdict.kind().name().toLowerCase(Locale.ROOT),
        verdict.isValid(),
        details);
  }
}
