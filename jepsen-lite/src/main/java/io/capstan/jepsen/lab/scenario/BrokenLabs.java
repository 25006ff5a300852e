package io.capstan.jepsen.lab.scenario;

import static io.capstan.jepsen.lab.scenario.LabRuns.pick;
import static java.util.stream.Collectors.joining;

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
import io.capstan.jepsen.run.RunResult.LaneResult;
import io.capstan.jepsen.workload.Guarantee;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The table of labs that verify that the harness detects bugs injected into the servers. Seeds
 * cycle through a lab's bugs. A seed is already short, so brief mode changes nothing.
 *
 * <p>A violation counts regardless of a run's {@link Sufficiency}. That minimum extends the run on
 * a slow machine, so that the chance of detection does not depend on its speed.
 */
public final class BrokenLabs {
  private static final String MODE = "mode";
  private static final int NODES = 3;
  private static final Duration FOUND_WITHIN = Duration.ofSeconds(60);

  /** The only bug that the nodes detect themselves: a killed node refuses to restart. */
  private static final String STAYS_DOWN = "purge-before-flush";

  /**
   * An injected bug and the run that exposes it.
   *
   * @param name the name of the server fault
   * @param processes the number of clients; high if a client must be at the right node at the right
   *     time
   */
  private record Bug(
      String name, String workload, String lane, int processes, List<String> faults, int seconds) {
    Plan plan(int rate, long seed) {
      return LabRuns.plan(
          workload,
          List.of(lane),
          faults,
          NODES,
          processes,
          rate,
          Duration.ofSeconds(seconds),
          seed);
    }
  }

  private static final List<Bug> REPLICATION_BUGS =
      List.of(
          new Bug("local-strong-reads", "register", "strong", 30, List.of("partition-leader"), 16),
          new Bug("dirty-read", "append", "strong", 10, List.of(), 16),
          new Bug(
              "answer-before-quorum", "register", "strong", 10, List.of("partition-leader"), 16),
          new Bug("no-dedupe", "counter", "strong", 10, List.of("duplicate"), 16),
          new Bug("stale-session-floor", "session", "strong-session", 10, List.of("delay"), 16),
          new Bug("wall-clock-lww", "session", "eventual-majority", 10, List.of("clock-jump"), 16),
          new Bug("no-fsync", "set", "eventual-majority", 10, List.of("kill-all"), 16),
          new Bug("lost-hints", "register", "eventual-one", 10, List.of("kill"), 16),
          // Appears only after a node has been down and has rejoined.
          new Bug("copy-without-sessions", "session", "strong-session", 10, List.of("kill"), 21),
          new Bug(STAYS_DOWN, "set", "strong", 10, List.of("kill"), 10));

  private static final List<Bug> TRANSACTION_BUGS =
      List.of(
          new Bug("no-read-validation", "list-append", "strong", 5, List.of(), 5),
          new Bug("intents-visible", "list-append", "strong", 5, List.of(), 5),
          new Bug("commit-before-prepares", "list-append", "strong", 5, List.of(), 5),
          new Bug("no-range-locks", "orders", "strong", 5, List.of(), 5),
          new Bug("torn-snapshots", "bank-scan", "strong", 5, List.of(), 5));

  private static final List<Bug> SHARD_BUGS =
      List.of(
          new Bug(
              "migrate-without-outcomes",
              "counter",
              "strong",
              15,
              List.of("split-retry", "merge-retry"),
              30),
          new Bug(
              "source-keeps-serving",
              "counter",
              "strong",
              15,
              List.of("split-stall", "merge-stall"),
              30));

  public static final Lab REPLICATION =
      new BrokenLab(
          "broken",
          "the harness detects each of %d injected bugs".formatted(REPLICATION_BUGS.size()),
          Duration.ofSeconds(40),
          new Seeds(0, 10L * REPLICATION_BUGS.size() - 1),
          BrokenLabs::runReplicationBug,
          /* keepsLateDetections= */ true,
          Required.NINE_IN_TEN_IN_TIME);

  public static final Lab TRANSACTIONS =
      new BrokenLab(
          "broken-transactions",
          "the harness detects bugs injected into commits and snapshots",
          Duration.ofSeconds(20),
          new Seeds(0, 10L * TRANSACTION_BUGS.size() - 1),
          BrokenLabs::runTransactionBug,
          /* keepsLateDetections= */ false,
          Required.NINE_IN_TEN_IN_TIME);

  public static final Lab SHARDS =
      new BrokenLab(
          "broken-shards",
          "the harness detects bugs injected into splits and merges",
          Duration.ofSeconds(100),
          new Seeds(0, 9),
          BrokenLabs::runShardBug,
          /* keepsLateDetections= */ false,
          Required.EVERY_SEED);

  public static final Lab REGIONS =
      new BrokenLab(
          "broken-regions",
          "the harness detects bugs injected into follower reads and moving sessions",
          Duration.ofSeconds(30),
          new Seeds(0, 9),
          BrokenLabs::runRegionBug,
          /* keepsLateDetections= */ false,
          Required.EVERY_SEED);

  private BrokenLabs() {}

  private static Outcome runReplicationBug(long seed, LabContext context) throws IOException {
    Bug bug = pick(REPLICATION_BUGS, seed);
    RunResult result =
        LabRuns.run(
            bug.plan(/* rate= */ 300, seed),
            List.of(bug.name()),
            new Sufficiency(1_000, 0, 0),
            context);
    boolean staysDown = bug.name().equals(STAYS_DOWN) && hasUnhealedFault(result);
    String found = staysDown ? "the killed node does not start again" : violatedGuarantees(result);
    return LabRuns.outcome(
        result,
        staysDown || isInvalid(result.verdict()),
        Map.of(
            MODE,
            bug.name(),
            "workload",
            bug.workload(),
            "lane",
            bug.lane(),
            "fault",
            String.join(",", bug.faults()),
            "found",
            found));
  }

  /** Exposes a bug by contention alone, at a rate at which clients rarely pause. */
  private static Outcome runTransactionBug(long seed, LabContext context) throws IOException {
    Bug bug = pick(TRANSACTION_BUGS, seed);
    RunResult result =
        LabRuns.runCold(
            bug.plan(/* rate= */ 1_000, seed),
            List.of(bug.name()),
            new Sufficiency(600, 0, 1),
            context);
    String found =
        result.lanes().get(0).judgement().anomalies().stream()
            .map(Anomaly::type)
            .collect(joining(", "));
    return LabRuns.outcome(
        result, isInvalid(result.verdict()), Map.of(MODE, bug.name(), "found", found));
  }

  /** Runs one plan twice: broken servers must be INVALID, and correct ones VALID. */
  private static Outcome runShardBug(long seed, LabContext context) throws IOException {
    Bug bug = pick(SHARD_BUGS, seed);
    Plan plan = bug.plan(/* rate= */ 150, seed);
    Sufficiency enough = new Sufficiency(1_000, 100, 1);
    // Clients must still be retrying when a slow machine switches the routing.
    Duration timeout = Duration.ofSeconds(10);
    RunResult broken = LabRuns.run(plan, List.of(bug.name()), enough, timeout, context);
    Verdict control = LabRuns.run(plan, List.of(), enough, timeout, context).verdict();
    return LabRuns.outcome(
        broken,
        isInvalid(broken.verdict()) && control.isValid(),
        Map.of(
            MODE,
            bug.name(),
            "found",
            violatedGuarantees(broken),
            "control",
            control.kind() + ": " + control.reason()));
  }

  private record RegionBug(String name, String lane, Guarantee violated) {}

  private static Outcome runRegionBug(long seed, LabContext context) throws IOException {
    RegionBug bug =
        pick(
            List.of(
                new RegionBug("unchecked-follower-reads", "strong", Guarantee.LINEARIZABLE),
                new RegionBug(
                    "local-write-as-global", "local-session", Guarantee.READ_YOUR_WRITES)),
            seed);
    RunResult result =
        LabRuns.runCold(
            RegionPlans.exposing(bug.lane(), seed),
            List.of(bug.name()),
            new Sufficiency(400, 300, 0),
            context);
    String found = violatedGuarantees(result);
    return LabRuns.outcome(
        result, found.contains(bug.violated().word()), Map.of(MODE, bug.name(), "found", found));
  }

  private static boolean isInvalid(Verdict verdict) {
    return verdict.kind() == Verdict.Kind.INVALID;
  }

  private static boolean hasUnhealedFault(RunResult result) {
    return result.injections().stream()
        .anyMatch(each -> each.bitNanos().isPresent() && each.healedNanos().isEmpty());
  }

  /** Lists the promised guarantees that were violated. */
  private static String violatedGuarantees(RunResult result) {
    Set<String> violated = new TreeSet<>();
    for (LaneResult lane : result.lanes()) {
      for (var verdict : lane.judgement().verdicts().entrySet()) {
        if (lane.lane().promised().contains(verdict.getKey()) && isInvalid(verdict.getValue())) {
          violated.add(verdict.getKey().word());
        }
      }
    }
    return String.join(", ", violated);
  }

  /** The seeds that must detect each bug for the lab to pass. */
  private enum Required {
    EVERY_SEED,
    NINE_IN_TEN_IN_TIME
  }

  private interface Trial {
    Outcome run(long seed, LabContext context) throws IOException;
  }

  private record BrokenLab(
      String name,
      String description,
      Duration typicalDuration,
      Seeds defaultSeeds,
      Trial trial,
      boolean keepsLateDetections,
      Required required)
      implements Lab {
    @Override
    public Outcome run(long seed, boolean brief, LabContext context) throws IOException {
      return trial.run(seed, context);
    }

    @Override
    public boolean keepsFiles(ResultLine line) {
      return keepsLateDetections ? !foundInTime(line) : Lab.super.keepsFiles(line);
    }

    @Override
    public List<String> objections(Collection<ResultLine> lines) {
      return required == Required.EVERY_SEED ? Lab.super.objections(lines) : missedTooOften(lines);
    }

    /** Describes each bug that fewer than nine in ten seeds detected in time. */
    private static List<String> missedTooOften(Collection<ResultLine> lines) {
      Map<String, List<ResultLine>> modes =
          lines.stream()
              .collect(
                  Collectors.groupingBy(
                      line -> line.outcome().details().getOrDefault(MODE, "a run that failed"),
                      TreeMap::new,
                      Collectors.toList()));
      List<String> objections = new ArrayList<>();
      modes.forEach((mode, seeds) -> {
        long found = seeds.stream().filter(BrokenLab::foundInTime).count();
        if (found < seeds.size() - seeds.size() / 10) {
          objections.add(
              "%s detected within %d s by %d of %d seeds"
                  .formatted(mode, FOUND_WITHIN.toSeconds(), found, seeds.size()));
        }
      });
      return objections;
    }

    private static boolean foundInTime(ResultLine line) {
      return line.outcome().asExpected() && line.elapsed().compareTo(FOUND_WITHIN) <= 0;
    }
  }
}
