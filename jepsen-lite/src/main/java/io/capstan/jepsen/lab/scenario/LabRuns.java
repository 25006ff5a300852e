package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.checker.run.FailureCodes;
import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.report.Report;
import io.capstan.jepsen.run.Harness;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.RunDirectory;
import io.capstan.jepsen.run.RunResult;
import io.capstan.jepsen.run.Schedule;
import io.capstan.jepsen.run.Stores;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Randoms;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Helpers for labs whose seeds are complete {@code kv jepsen run} tests. */
final class LabRuns {

  private LabRuns() {}

  /**
   * Returns a plan that tests Capstan over the proxy network.
   *
   * @param lanes the lane names, or empty for all lanes that the workload supports
   */
  static Plan plan(
      String workload,
      List<String> lanes,
      List<String> faults,
      int nodes,
      int processes,
      int ratePerLane,
      Duration length,
      long seed) {
    return new Plan(
        "capstan",
        "proxy",
        workload,
        lanes,
        nodes,
        processes,
        ratePerLane,
        length,
        seed,
        Schedule.of(faults, length, Randoms.seeded(seed)));
  }

  /**
   * Executes a plan and writes its report to the seed's directory.
   *
   * @param serverFaults the bugs to enable in the servers; the checkers are not told about them
   */
  static RunResult run(Plan plan, List<String> serverFaults, Sufficiency enough, LabContext context)
      throws IOException {
    return run(plan, serverFaults, enough, Stores.defaultTimeout(plan), context);
  }

  /** Executes a plan with the given timeout for each request. */
  static RunResult run(
      Plan plan,
      List<String> serverFaults,
      Sufficiency enough,
      Duration timeout,
      LabContext context)
      throws IOException {
    return run(plan, harness(plan, serverFaults, enough, timeout, context), context);
  }

  /** Executes a plan without a warm-up. */
  static RunResult runCold(
      Plan plan, List<String> serverFaults, Sufficiency enough, LabContext context)
      throws IOException {
    return run(
        plan,
        harness(plan, serverFaults, enough, Stores.defaultTimeout(plan), context).withoutWarmUp(),
        context);
  }

  private static Harness harness(
      Plan plan,
      List<String> serverFaults,
      Sufficiency enough,
      Duration timeout,
      LabContext context) {
    return new Harness(
        Stores.of(plan, ServerJvm.ofThisProcess(), serverFaults, Optional.empty(), timeout),
        Optional.empty(),
        enough,
        Runtime.getRuntime().maxMemory(),
        Harness.release(),
        context.progress());
  }

  private static RunResult run(Plan plan, Harness harness, LabContext context) throws IOException {
    Instant now = Clocks.system().instant();
    RunDirectory directory = RunDirectory.create(context.directory(), plan, now);
    RunResult result = harness.run(plan, directory, now);
    Report.write(result, "kv jepsen replay " + directory.plan(), directory.root());
    context.liveness().add(result.liveness().finding(), result.liveness().noise().orElseThrow());
    return result;
  }

  /** Returns a summary of the error codes of failed requests across all lanes. */
  static String failures(RunResult result) {
    return FailureCodes.of(
            result.lanes().stream().flatMap(lane -> lane.operations().stream()).toList())
        .toString();
  }

  /** Returns the choice whose turn it is, cycling through the list. */
  static <T> T pick(List<T> choices, long turn) {
    return choices.get(Math.floorMod(turn, choices.size()));
  }

  static Outcome outcome(RunResult result, boolean asExpected, Map<String, String> details) {
    Map<String, String> all = new TreeMap<>(details);
    all.put("because", result.verdict().reason());
    return new Outcome(
        acknowledged(result),
        result.verdict().kind().name().toLowerCase(Locale.ROOT),
        asExpected,
        all);
  }

  private static long acknowledged(RunResult result) {
    return result.lanes().stream()
        .flatMap(lane -> lane.operations().stream())
        .filter(operation -> operation.acknowledged())
        .count();
  }
}
