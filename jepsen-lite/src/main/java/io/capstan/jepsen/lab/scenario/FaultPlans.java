package io.capstan.jepsen.lab.scenario;

import static io.capstan.jepsen.lab.scenario.LabRuns.pick;

import io.capstan.jepsen.checker.liveness.Liveness;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.Schedule;
import io.capstan.jepsen.workload.Workloads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/** The workload, lanes and faults that each seed of the {@link FaultLabs} selects. */
final class FaultPlans {
  /** The workloads that support every lane. Running all lanes at once would overload two CPUs. */
  private static final Set<String> FOR_BOTH_MODES = Set.of("register", "set", "session", "delete");

  private static final List<String> STRONG_LANES =
      List.of("strong", "strong-session", "strong-bounded", "strong-eventual");
  private static final List<String> EVENTUAL_LANES =
      List.of("strong", "eventual-majority", "eventual-session", "eventual-one");
  private static final List<String> ALL_SUPPORTED_LANES = List.of();

  private static final List<String> HONEST_FAULTS =
      List.of(
          "partition-leader",
          "partition-halves",
          "kill-leader",
          "partition-one-way",
          "pause-leader",
          "partition-ring",
          "partition-one",
          "kill-all",
          "delay",
          "partition-bridge",
          "clock-jump",
          "duplicate",
          "pause",
          "reorder",
          "loss",
          "clock-drift",
          "disk-full",
          "kill",
          "disk-slow",
          "fsync-fails");

  /** The workloads that need keyspaces with siblings, or only vary or combine other workloads. */
  private static final Set<String> DERIVED_WORKLOADS =
      Set.of("session-set", "session-counter", "cas-counter", "session-keys");

  private static final List<String> ANY_INTERRUPTION = List.of("", "-kill", "-partition");

  private FaultPlans() {}

  /** Cycles through every workload and every fault. */
  static Plan honest(long seed, boolean brief) {
    List<String> workloads =
        Workloads.OF_ROWS.stream().filter(name -> !DERIVED_WORKLOADS.contains(name)).toList();
    String workload = pick(workloads, seed);
    List<String> lanes =
        FOR_BOTH_MODES.contains(workload)
            ? pick(List.of(STRONG_LANES, EVENTUAL_LANES), seed / workloads.size())
            : ALL_SUPPORTED_LANES;
    // EVENTUAL sessions must see more keys than they can track individually.
    boolean manyKeys = workload.equals("session") && lanes.equals(EVENTUAL_LANES);
    return LabRuns.plan(
        manyKeys ? "session-keys" : workload,
        lanes,
        honestFaults(seed),
        /* nodes= */ 5,
        /* processes= */ 10,
        /* ratePerLane= */ brief ? 60 : 120,
        Duration.ofSeconds(brief ? 18 : 90),
        seed);
  }

  private static List<String> honestFaults(long seed) {
    String fault = pick(HONEST_FAULTS, seed);
    // Advance every second seed, so that every workload meets each of these faults.
    String another = pick(List.of("pause-long", "log-damage", "name-lost"), seed / 2);
    // With kill-all alone, too few requests would be served under a fault.
    return fault.equals("kill-all")
        ? List.of("partition-leader", fault, "partition-leader", another)
        : List.of(fault, another);
  }

  /** Runs the bank and list-append workloads together under every kind of fault in turn. */
  static Plan transactions(long seed, boolean brief) {
    List<String> faults =
        rotated(
            seed,
            "kill-leader",
            "split" + pick(ANY_INTERRUPTION, seed),
            "pause-leader",
            "clock-jump",
            "partition-leader",
            "merge" + pick(ANY_INTERRUPTION, seed - 1));
    return inQuickSuccession(
        "transactions", /* processes= */ 10, /* rate= */ 80, faults, seed, brief);
  }

  /** Runs all workloads with range reads under a kill, a split, a partition and a merge. */
  static Plan ranges(long seed, boolean brief) {
    List<String> faults =
        rotated(
            seed,
            "kill-leader",
            "split" + pick(ANY_INTERRUPTION, seed),
            "partition-leader",
            "merge");
    return inQuickSuccession("ranges", /* processes= */ 15, /* rate= */ 120, faults, seed, brief);
  }

  /** Injects a kill, a partition, a split and a merge. A brief run combines them in pairs. */
  static Plan feed(long seed, boolean brief) {
    return amidMigrations("feed", /* processes= */ 9, /* rate= */ 120, seed, brief);
  }

  /** Returns a plan with the faults of {@link #feed}. */
  static Plan indexes(long seed, boolean brief) {
    return amidMigrations("indexes", /* processes= */ 6, /* rate= */ 90, seed, brief);
  }

  private static Plan amidMigrations(
      String workload, int processes, int rate, long seed, boolean brief) {
    List<String> interruptions = List.of("-kill", "-partition");
    List<String> faults =
        brief
            ? rotated(
                seed / 2,
                "split" + pick(interruptions, seed),
                "merge" + pick(interruptions, seed + 1))
            : rotated(
                seed,
                "kill-leader",
                "split" + pick(ANY_INTERRUPTION, seed),
                "partition-leader",
                "merge" + pick(ANY_INTERRUPTION, seed + 1));
    return inQuickSuccession(workload, processes, rate, faults, seed, /* brief= */ false);
  }

  private static Plan inQuickSuccession(
      String workload, int processes, int rate, List<String> faults, long seed, boolean brief) {
    Duration length = Duration.ofSeconds(4);
    Duration gap = Duration.ofSeconds(3);
    List<Plan.Step> steps = new ArrayList<>();
    Duration at = gap;
    for (String fault : brief ? faults.subList(0, 1) : faults) {
      steps.add(new Plan.Step(fault, at, length, List.of()));
      at = at.plus(length).plus(gap);
    }
    return LabRuns.plan(
            workload,
            List.of("strong"),
            List.of(),
            /* nodes= */ 3,
            processes,
            rate,
            brief ? at.plus(Liveness.BOUND) : at,
            seed)
        .with(steps);
  }

  /**
   * Drains, replaces, reweights and readdresses nodes, and restores a backup. Links and nodes fail
   * during replica moves, and a node is killed just as the voters of a large shard change.
   */
  static Plan churn(long seed, boolean brief) {
    String change =
        pick(List.of("drain", "disk-lost", "weight", "address", "restore", "rejoin"), seed);
    List<String> faults =
        List.of(
            "partition-leader",
            "kill-leader",
            "partition-one",
            "pause-leader",
            "partition-one-way");
    String fault = pick(faults, seed + seed / faults.size());
    return LabRuns.plan(
        pick(List.of("register", "set", "session", "delete"), seed / 2),
        List.of(
            "strong", "strong-session", "eventual-majority", "eventual-session", "eventual-one"),
        brief ? List.of(change) : List.of("switch", change, fault, "drain"),
        /* nodes= */ 3,
        /* processes= */ 10,
        /* ratePerLane= */ 60,
        Duration.ofSeconds(brief ? 18 : 60),
        seed);
  }

  /** Tests watches, locks and leases through both the Capstan client and the etcd API. */
  static Plan coordination(long seed, boolean brief) {
    List<String> faults =
        rotated(
            seed,
            pick(List.of("kill-leader", "kill"), seed),
            pick(List.of("pause-leader", "pause"), seed / 2),
            pick(List.of("partition-leader", "partition-one", "partition-one-way"), seed / 3));
    return LabRuns.plan(
        "coordination",
        ALL_SUPPORTED_LANES,
        brief ? faults.subList(0, 1) : faults,
        /* nodes= */ 3,
        /* processes= */ 15,
        /* ratePerLane= */ 90,
        Duration.ofSeconds(brief ? 18 : 45),
        seed);
  }

  /** Injects two stall faults per seed. Five seeds in a row inject each fault twice. */
  static Plan stalls(long seed, boolean brief) {
    List<String> all =
        List.of(
            "disk-hang",
            "disk-hang-leader",
            "disk-very-slow",
            "disk-very-slow-all",
            "connection-drop");
    List<String> faults =
        brief ? List.of(pick(all, seed)) : List.of(pick(all, seed), pick(all, seed + 3));
    return LabRuns.plan(
        pick(List.of("register", "session", "delete"), seed),
        List.of("strong", "strong-session", "eventual-majority", "eventual-one"),
        faults,
        /* nodes= */ 3,
        /* processes= */ 6,
        /* ratePerLane= */ 40,
        Schedule.lengthFor(faults),
        seed);
  }

  /**
   * Splits and merges shards and changes the replication factor, while leaders are killed and
   * isolated.
   */
  static Plan shards(long seed, boolean brief) {
    List<String> interruptions = List.of("-kill", "-partition");
    String workload =
        pick(
            List.of(
                "batch",
                "session",
                "cas-counter",
                "set",
                "append",
                "delete",
                "counter",
                "register"),
            seed);
    List<String> lanes =
        FOR_BOTH_MODES.contains(workload)
            ? List.of("strong", "strong-session", "eventual-majority", "eventual-session")
            : List.of("strong", "strong-session", "http-strong");
    List<String> faults =
        List.of(
            "split" + pick(interruptions, seed / 2),
            "replication" + pick(interruptions, seed / 3),
            "merge" + pick(interruptions, seed / 2 + 1),
            pick(
                List.of("split-retry", "split-stall", "merge-retry", "merge-stall", "split-kill"),
                seed));
    Plan plan =
        LabRuns.plan(
            workload,
            lanes,
            brief ? List.of(pick(faults, seed)) : faults,
            /* nodes= */ 3,
            /* processes= */ 10,
            /* ratePerLane= */ 60,
            Duration.ofSeconds(brief ? 38 : 60),
            seed);
    // HTTP clients do not fail over, so their liveness is judged after a killed node has returned.
    return brief ? plan.with(plan.steps().subList(0, 1)) : plan;
  }

  /** Tests the alternatives to last-write-wins: siblings, CRDTs and linearizable registers. */
  static Plan conflicts(long seed, boolean brief) {
    String workload = pick(List.of("set", "counter", "register"), seed);
    String partition =
        pick(
            List.of("partition-halves", "partition-one", "partition-ring", "partition-bridge"),
            seed);
    String fault =
        pick(List.of("kill", "pause", "duplicate", "loss", "reorder", "clock-jump", "delay"), seed);
    boolean register = workload.equals("register");
    return LabRuns.plan(
        workload,
        register ? List.of("eventual-register") : List.of("eventual-siblings", "eventual-merging"),
        brief ? List.of(partition) : List.of(partition, fault),
        /* nodes= */ 5,
        /* processes= */ 5,
        /* ratePerLane= */ register ? 120 : 80,
        Duration.ofSeconds(brief ? 18 : 50),
        seed);
  }

  private static List<String> rotated(long distance, String... faults) {
    List<String> rotated = new ArrayList<>(List.of(faults));
    Collections.rotate(rotated, Math.floorMod(distance, faults.length));
    return rotated;
  }
}
