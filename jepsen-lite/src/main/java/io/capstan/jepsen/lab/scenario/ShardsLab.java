package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RunResult;
import io.capstan.jepsen.store.ScalingFault;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A lab that splits and merges shards and changes the replication factor, while leaders are killed
 * and isolated. A seed is UNKNOWN unless every change completed.
 */
public final class ShardsLab extends HarnessLab {
  private static final int NODES = 3;
  private static final int PROCESSES = 10;
  private static final int RATE = 60;
  private static final List<String> WORKLOADS =
      List.of("batch", "session", "cas-counter", "set", "append", "delete", "counter", "register");
  private static final Set<String> FOR_BOTH_MODES = Set.of("session", "set", "delete", "register");
  private static final List<String> FAILURES = List.of("-kill", "-partition");
  private static final List<String> LAST =
      List.of("split-retry", "split-stall", "merge-retry", "merge-stall", "split-kill");

  @Override
  public String name() {
    return "shards";
  }

  @Override
  public String description() {
    return "Capstan's guarantees hold during splits, merges and replication changes";
  }

  @Override
  public Seeds defaultSeeds() {
    return Seeds.parse("1..10");
  }

  @Override
  Plan plan(long seed, boolean brief) {
    String workload = pick(WORKLOADS, seed);
    List<String> lanes =
        FOR_BOTH_MODES.contains(workload)
            ? List.of("strong", "strong-session", "eventual-majority", "eventual-session")
            : List.of("strong", "strong-session", "http-strong");
    List<String> faults =
        List.of(
            "split" + pick(FAILURES, seed / 2),
            "replication" + pick(FAILURES, seed / 3),
            "merge" + pick(FAILURES, seed / 2 + 1),
            pick(LAST, seed));
    return LabRuns.plan(
        workload,
        lanes,
        brief ? List.of(pick(faults, seed)) : faults,
        NODES,
        PROCESSES,
        RATE,
        Duration.ofSeconds(brief ? 18 : 60),
        seed);
  }

  private static String pick(List<String> choices, long number) {
    return choices.get(Math.floorMod(number, choices.size()));
  }

  @Override
  Outcome outcome(Plan plan, RunResult result) {
    List<ScalingFault> completed =
        result.injections().stream()
            .filter(each -> each.bitNanos().isPresent() && each.healedNanos().isPresent())
            .flatMap(each -> ScalingFault.of(each.fault()).stream())
            .toList();
    long migrations = completed.stream().filter(ScalingFault::migrates).count();
    Outcome outcome = super.outcome(plan, result);
    Map<String, String> details = new TreeMap<>(outcome.details());
    details.put("migrations", Long.toString(migrations));
    // A replication fault lowers the factor and raises it again.
    details.put("replication_changes", Long.toString(2 * (completed.size() - migrations)));
    return new Outcome(outcome.operations(), outcome.verdict(), outcome.asExpected(), details);
  }
}
