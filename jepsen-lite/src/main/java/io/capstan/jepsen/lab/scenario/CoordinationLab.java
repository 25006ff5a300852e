package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.run.Plan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * A lab that tests watches, locks and leases, through both the Capstan client and the etcd API,
 * while nodes and links fail.
 */
public final class CoordinationLab extends HarnessLab {
  private static final int NODES = 3;
  private static final int PROCESSES = 15;
  private static final List<String> KILLS = List.of("kill-leader", "kill");
  private static final List<String> PAUSES = List.of("pause-leader", "pause");
  private static final List<String> PARTITIONS =
      List.of("partition-leader", "partition-one", "partition-one-way");

  @Override
  public String name() {
    return "coordination";
  }

  @Override
  public String description() {
    return "watches, locks and leases keep their guarantees under faults";
  }

  @Override
  Plan plan(long seed, boolean brief) {
    List<String> faults =
        new ArrayList<>(List.of(of(KILLS, seed), of(PAUSES, seed / 2), of(PARTITIONS, seed / 3)));
    Collections.rotate(faults, (int) (seed % faults.size()));
    return LabRuns.plan(
        "coordination",
        List.of(),
        brief ? faults.subList(0, 1) : faults,
        NODES,
        PROCESSES,
        90,
        Duration.ofSeconds(brief ? 18 : 45),
        seed);
  }

  private static String of(List<String> faults, long turn) {
    return faults.get((int) (turn % faults.size()));
  }
}
