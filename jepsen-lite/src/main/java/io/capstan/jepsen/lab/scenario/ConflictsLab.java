package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.run.Plan;
import java.time.Duration;
import java.util.List;

/**
 * A lab that tests the alternatives to last-write-wins on five nodes under faults: siblings, CRDT
 * sets and counters, and linearizable registers.
 */
public final class ConflictsLab extends HarnessLab {
  private static final int NODES = 5;
  private static final int PROCESSES = 5;
  private static final List<String> WORKLOADS = List.of("set", "counter", "register");
  private static final List<String> PARTITIONS =
      List.of("partition-halves", "partition-one", "partition-ring", "partition-bridge");
  private static final List<String> FAULTS =
      List.of("kill", "pause", "duplicate", "loss", "reorder", "clock-jump", "delay");

  @Override
  public String name() {
    return "conflicts";
  }

  @Override
  public String description() {
    return "siblings, sets and counters lose nothing under faults, and registers stay linearizable";
  }

  @Override
  Plan plan(long seed, boolean brief) {
    String workload = inTurn(WORKLOADS, seed);
    String partition = inTurn(PARTITIONS, seed);
    return LabRuns.plan(
        workload,
        workload.equals("register")
            ? List.of("eventual-register")
            : List.of("eventual-siblings", "eventual-merging"),
        brief ? List.of(partition) : List.of(partition, inTurn(FAULTS, seed)),
        NODES,
        PROCESSES,
        workload.equals("register") ? 120 : 80,
        Duration.ofSeconds(brief ? 18 : 50),
        seed);
  }

  private static String inTurn(List<String> choices, long seed) {
    return choices.get((int) (seed % choices.size()));
  }
}
