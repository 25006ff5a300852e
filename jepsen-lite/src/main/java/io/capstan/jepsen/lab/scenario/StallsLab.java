package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.Schedule;
import java.time.Duration;
import java.util.List;

/** A lab that injects two stall faults per seed. Five seeds in a row inject each fault twice. */
public final class StallsLab extends HarnessLab {
  private static final int NODES = 3;
  private static final int PROCESSES = 6;
  private static final int RATE = 40;
  private static final List<String> FAULTS =
      List.of(
          "disk-hang",
          "disk-hang-leader",
          "disk-very-slow",
          "disk-very-slow-all",
          "connection-drop");
  private static final List<String> WORKLOADS = List.of("register", "session", "delete");
  private static final List<String> LANES =
      List.of("strong", "strong-session", "eventual-majority", "eventual-one");

  @Override
  public String name() {
    return "stalls";
  }

  @Override
  public String description() {
    return "requests succeed despite hung disks, very slow disks and dropped connections";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofSeconds(80);
  }

  @Override
  public Seeds defaultSeeds() {
    return new Seeds(1, 5);
  }

  /** Clients that wait for very slow disks complete only a few requests. */
  @Override
  Sufficiency enough(boolean brief) {
    return brief ? new Sufficiency(200, 10, 1) : new Sufficiency(600, 100, 1);
  }

  @Override
  Plan plan(long seed, boolean brief) {
    List<String> faults = brief ? List.of(fault(seed)) : List.of(fault(seed), fault(seed + 3));
    String workload = WORKLOADS.get(Math.floorMod(seed, WORKLOADS.size()));
    return LabRuns.plan(
        workload, LANES, faults, NODES, PROCESSES, RATE, Schedule.lengthFor(faults), seed);
  }

  private static String fault(long number) {
    return FAULTS.get(Math.floorMod(number, FAULTS.size()));
  }
}
