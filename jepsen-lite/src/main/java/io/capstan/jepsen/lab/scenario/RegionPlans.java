package io.capstan.jepsen.lab.scenario;

import io.capstan.client.shell.local.RegionLayout;
import io.capstan.jepsen.checker.liveness.Liveness;
import io.capstan.jepsen.run.Plan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The plans of the labs {@code region-faults} and {@code broken-regions}. */
final class RegionPlans {
  private static final Duration GAP = Duration.ofSeconds(3);
  private static final Duration CUT = Liveness.BOUND.plusSeconds(6);
  private static final Duration OTHER_FAULT = Duration.ofSeconds(5);

  private record Mix(String workload, List<String> lanes, String cut, String otherFault) {}

  private static final List<Mix> MIXES =
      List.of(
          new Mix(
              "register",
              List.of("strong", "local-session", "each-write"),
              "partition-region-leader",
              "kill"),
          new Mix(
              "session", List.of("strong", "local-session"), "partition-region", "pause-leader"),
          new Mix(
              "session-set",
              List.of("local-merging", "each-merging"),
              "partition-region",
              "clock-jump"),
          new Mix("transactions", List.of("strong"), "partition-region-leader", "split"),
          new Mix(
              "set",
              List.of("strong", "local-merging", "each-read"),
              "partition-region-pair",
              "kill-leader"),
          new Mix(
              "session-counter",
              List.of("local-merging", "each-merging"),
              "partition-region-pair",
              "kill"),
          new Mix("ranges", List.of("strong"), "partition-region", "kill-leader"),
          new Mix(
              "session-keys",
              List.of("strong-session", "local-session"),
              "partition-region-leader",
              "partition-one"),
          // With two replicas per region, this lane cannot be served while any node is away.
          new Mix("session", List.of("each-session"), "partition-region-pair", "pause-leader"));

  private RegionPlans() {}

  /** Cuts regions for longer than the liveness bound. A full run injects another fault first. */
  static Plan faults(long seed, boolean brief) {
    Mix mix = LabRuns.pick(MIXES, seed - 1);
    List<Plan.Step> steps = new ArrayList<>();
    Duration at = GAP;
    if (!brief) {
      steps.add(new Plan.Step(mix.otherFault(), at, OTHER_FAULT, List.of()));
      at = at.plus(OTHER_FAULT).plus(GAP);
    }
    steps.add(new Plan.Step(mix.cut(), at, CUT, List.of()));
    String layout = System.getenv().getOrDefault("KV_REGIONS_LAYOUT", "eu=2,us=2,ap=2");
    return plan(layout, mix.workload(), mix.lanes(), steps, at.plus(CUT).plus(CUT), seed);
  }

  /** Cuts off one of three single-node regions, while clients keep moving. */
  static Plan exposing(String lane, long seed) {
    Duration second = Duration.ofSeconds(1);
    Duration cut = Duration.ofSeconds(20);
    return plan(
        "eu,us,ap",
        "session",
        List.of(lane),
        List.of(new Plan.Step("partition-region", GAP, cut, List.of("n3"))),
        GAP.plus(cut).plus(second),
        seed);
  }

  private static Plan plan(
      String regions,
      String workload,
      List<String> lanes,
      List<Plan.Step> steps,
      Duration length,
      long seed) {
    RegionLayout layout = RegionLayout.parse(regions);
    boolean single = lanes.size() == 1;
    return new Plan(
        "capstan",
        "proxy",
        workload,
        lanes,
        layout.nodeCount(),
        /* processes= */ single ? 30 : 10,
        /* ratePerLane= */ single ? 60 : 25,
        length,
        seed,
        steps,
        Optional.of(layout));
  }
}
