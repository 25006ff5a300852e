package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.run.Plan;
import java.time.Duration;
import java.util.List;

/**
 * A lab that drains, replaces, reweights and readdresses nodes, and restores a backup, while
 * clients write. Links and nodes fail during replica moves, and a node is killed just as the voters
 * of a large shard change.
 */
public final class ChurnLab extends HarnessLab {
  private static final int NODES = 3;
  private static final int PROCESSES = 10;
  private static final List<String> CHANGES =
      List.of("drain", "disk-lost", "weight", "address", "restore", "rejoin");
  private static final List<String> FAULTS =
      List.of(
          "partition-leader", "kill-leader", "partition-one", "pause-leader", "partition-one-way");
  private static final List<String> WORKLOADS = List.of("register", "set", "session", "delete");
  private static final List<String> LANES =
      List.of("strong", "strong-session", "eventual-majority", "eventual-session", "eventual-one");

  @Override
  public String name() {
    return "churn";
  }

  @Override
  public String description() {
    return "Capstan's guarantees hold during membership changes";
  }

  @Override
  Plan plan(long seed, boolean brief) {
    String change = CHANGES.get((int) (seed % CHANGES.size()));
    String fault = FAULTS.get((int) ((seed + seed / FAULTS.size()) % FAULTS.size()));
    return LabRuns.plan(
        WORKLOADS.get((int) (seed / 2 % WORKLOADS.size())),
        LANES,
        brief ? List.of(change) : List.of("switch", change, fault, "drain"),
        NODES,
        PROCESSES,
        60,
        Duration.ofSeconds(brief ? 18 : 60),
        seed);
  }
}
