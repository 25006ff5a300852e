package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.workload.Workloads;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** A lab that cycles through every workload and every fault on unmodified servers. */
public final class HonestLab extends HarnessLab {
  private static final int NODES = 5;
  private static final int PROCESSES = 10;
  private static final List<String> FAULTS =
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

  /** Additional faults, one per run. Each occurs at least six times in twenty seeds. */
  private static final List<String> MORE_FAULTS = List.of("pause-long", "log-damage", "name-lost");

  /**
   * Replaces the session workload on EVENTUAL lanes, so that sessions see more keys than they can
   * track individually.
   */
  private static final String MANY_KEYS = "session-keys";

  /** The workloads that need keyspaces with siblings, or only combine other workloads. */
  private static final Set<String> OMITTED =
      Set.of("session-set", "session-counter", "cas-counter");

  private static final List<String> WORKLOADS =
      Workloads.OF_ROWS.stream()
          .filter(name -> !name.equals(MANY_KEYS) && !OMITTED.contains(name))
          .toList();

  /** Workloads that support every lane. Running all lanes at once would overload two CPUs. */
  private static final Set<String> FOR_ALL = Set.of("register", "set", "session", "delete");

  private static final List<String> STRONG_LANES =
      List.of("strong", "strong-session", "strong-bounded", "strong-eventual");
  private static final List<String> EVENTUAL_LANES =
      List.of("strong", "eventual-majority", "eventual-session", "eventual-one");

  @Override
  public String name() {
    return "honest";
  }

  @Override
  public String description() {
    return "Capstan's guarantees hold under faults";
  }

  @Override
  Plan plan(long seed, boolean brief) {
    String workload = WORKLOADS.get((int) (seed % WORKLOADS.size()));
    List<String> lanes = lanes(workload, seed);
    boolean manyKeys = workload.equals("session") && lanes.equals(EVENTUAL_LANES);
    return LabRuns.plan(
        manyKeys ? MANY_KEYS : workload,
        lanes,
        faults(seed),
        NODES,
        PROCESSES,
        brief ? 60 : 120,
        Duration.ofSeconds(brief ? 18 : 90),
        seed);
  }

  /**
   * Returns the faults of a seed. {@code kill-all} is combined with partitions because it serves no
   * requests, so on its own too few would be served under a fault.
   */
  private static List<String> faults(long seed) {
    String fault = FAULTS.get((int) (seed % FAULTS.size()));
    // Advance every second seed, so that every workload meets each of these faults.
    String another = MORE_FAULTS.get((int) (seed / 2 % MORE_FAULTS.size()));
    return fault.equals("kill-all")
        ? List.of("partition-leader", fault, "partition-leader", another)
        : List.of(fault, another);
  }

  /** Returns a seed's lanes. An empty list selects all lanes that the workload supports. */
  private static List<String> lanes(String workload, long seed) {
    if (!FOR_ALL.contains(workload)) {
      return List.of();
    }
    return seed / WORKLOADS.size() % 2 == 0 ? STRONG_LANES : EVENTUAL_LANES;
  }
}
