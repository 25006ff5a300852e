package io.capstan.jepsen.lab.scenario;

import static java.util.stream.Collectors.joining;

import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RunResult;
import io.capstan.jepsen.store.ScalingFault;
import io.capstan.jepsen.store.capstan.Regions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The table of labs that check unmodified servers under the faults of {@link FaultPlans}. */
public final class FaultLabs {
  private static final FaultLab.Criteria DEFAULT_CRITERIA =
      new FaultLab.Criteria(
          new Sufficiency(2_000, 200, 1),
          new Sufficiency(300, 30, 1),
          /* toleratesUnknown= */ true);

  public static final Lab HONEST =
      new FaultLab(
          "honest",
          "Capstan's guarantees hold under faults",
          Duration.ofMinutes(2),
          new Seeds(1, 20),
          FaultPlans::honest,
          DEFAULT_CRITERIA,
          FaultLabs::planDetails);

  /** VALID also requires that all faults took effect, no intent remains, and the replicas agree. */
  public static final Lab TRANSACTIONS =
      new FaultLab(
          "transactions",
          "transactions across shards are strictly serializable under faults",
          Duration.ofSeconds(90),
          new Seeds(1, 10),
          FaultPlans::transactions,
          new FaultLab.Criteria(
              new Sufficiency(1_500, 150, 1),
              new Sufficiency(1_200, 30, 1),
              /* toleratesUnknown= */ false),
          FaultLabs::transactionDetails);

  /**
   * VALID requires the same as in {@link #TRANSACTIONS}, and that every kind of request succeeded.
   */
  public static final Lab RANGES =
      new FaultLab(
          "ranges",
          "scans are snapshots, and range reads have no phantoms, under faults",
          Duration.ofMinutes(1),
          new Seeds(1, 10),
          FaultPlans::ranges,
          new FaultLab.Criteria(
              new Sufficiency(1_500, 150, 1),
              new Sufficiency(1_200, 30, 1),
              /* toleratesUnknown= */ false),
          FaultLabs::transactionDetails);

  public static final Lab CHURN =
      new FaultLab(
          "churn",
          "Capstan's guarantees hold during membership changes",
          Duration.ofMinutes(2),
          new Seeds(1, 20),
          FaultPlans::churn,
          DEFAULT_CRITERIA,
          FaultLabs::planDetails);

  public static final Lab COORDINATION =
      new FaultLab(
          "coordination",
          "watches, locks and leases keep their guarantees under faults",
          Duration.ofMinutes(2),
          new Seeds(1, 20),
          FaultPlans::coordination,
          DEFAULT_CRITERIA,
          FaultLabs::planDetails);

  /** The minimums are low, because clients that wait for very slow disks complete few requests. */
  public static final Lab STALLS =
      new FaultLab(
          "stalls",
          "requests succeed despite hung disks, very slow disks and dropped connections",
          Duration.ofSeconds(80),
          new Seeds(1, 5),
          FaultPlans::stalls,
          new FaultLab.Criteria(
              new Sufficiency(600, 100, 1),
              new Sufficiency(200, 10, 1),
              /* toleratesUnknown= */ true),
          FaultLabs::planDetails);

  /** A seed is UNKNOWN unless every change completed. */
  public static final Lab SHARDS =
      new FaultLab(
          "shards",
          "Capstan's guarantees hold during splits, merges and replication changes",
          Duration.ofMinutes(2),
          new Seeds(1, 10),
          FaultPlans::shards,
          DEFAULT_CRITERIA,
          FaultLabs::shardDetails);

  public static final Lab CONFLICTS =
      new FaultLab(
          "conflicts",
          "siblings, sets and counters lose nothing under faults, and registers stay linearizable",
          Duration.ofMinutes(2),
          new Seeds(1, 20),
          FaultPlans::conflicts,
          DEFAULT_CRITERIA,
          FaultLabs::planDetails);

  /** The minimums are low, because requests take round trips, and many must fail during a cut. */
  public static final Lab REGIONS =
      new FaultLab(
          "region-faults",
          "follower reads, regional quorums and moving sessions keep their guarantees under faults",
          Duration.ofSeconds(90),
          new Seeds(1, 9),
          RegionPlans::faults,
          new FaultLab.Criteria(
              new Sufficiency(750, 30, 1),
              new Sufficiency(300, 0, 1),
              /* toleratesUnknown= */ false),
          FaultLabs::regionDetails);

  private FaultLabs() {}

  private static Map<String, String> regionDetails(RunResult result) {
    Map<String, String> details = new TreeMap<>(planDetails(result));
    details.put("regions", result.plan().regions().orElseThrow().toString());
    for (RunResult.LaneResult lane : result.lanes()) {
      Regions.followerReads(lane.lane(), lane.operations())
          .ifPresent(count -> details.put("follower_reads", Long.toString(count)));
    }
    return details;
  }

  private static Map<String, String> planDetails(RunResult result) {
    Plan plan = result.plan();
    return Map.of(
        "workload",
        plan.workload(),
        "fault",
        plan.steps().stream().map(Plan.Step::fault).distinct().collect(joining(",")));
  }

  private static Map<String, String> transactionDetails(RunResult result) {
    Map<String, String> details = new TreeMap<>();
    result
        .lanes()
        .get(0)
        .judgement()
        .verdicts()
        .forEach((guarantee, found) -> details.put(guarantee.word(), found.reason()));
    details.put("fault", result.injections().stream().map(Injection::fault).collect(joining(",")));
    return details;
  }

  private static Map<String, String> shardDetails(RunResult result) {
    List<ScalingFault> completed =
        result.injections().stream()
            .filter(each -> each.bitNanos().isPresent() && each.healedNanos().isPresent())
            .flatMap(each -> ScalingFault.of(each.fault()).stream())
            .toList();
    long migrations = completed.stream().filter(ScalingFault::migrates).count();
    Map<String, String> details = new TreeMap<>(planDetails(result));
    details.put("migrations", Long.toString(migrations));
    // A replication fault lowers the factor and raises it again.
    details.put("replication_changes", Long.toString(2 * (completed.size() - migrations)));
    return details;
  }
}
