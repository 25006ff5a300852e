package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.cluster.CpuGroups;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A lab that compares the peak throughput of three and six nodes, each capped at the same CPU
 * share. Without control groups, it judges the busiest node's CPU time per operation instead. A
 * brief run is too short for its ratios to be judged.
 */
public final class CapacityLab implements Lab {
  private static final double RATIO_MIN = 1.6;

  /**
   * The parameters of both clusters.
   *
   * @param period the interval in which a node gets its quota. A node that has used the quota stops
   *     until the next interval, so the period must be far below the election timeout
   * @param length the duration of each workload
   */
  record Settings(
      int millicores,
      Duration period,
      Duration warmUpPerNode,
      Duration length,
      int inFlightPerNode,
      String jvmOptions) {
    Settings(LabReport report, boolean brief) {
      this(
          report.setting("KV_CAPACITY_MILLICORES", 200),
          Duration.ofMillis(report.setting("KV_CAPACITY_PERIOD_MS", 20)),
          Duration.ofSeconds(report.setting("KV_CAPACITY_WARM_UP_SECONDS", brief ? 2 : 20)),
          Duration.ofSeconds(report.setting("KV_CAPACITY_SECONDS", brief ? 4 : 40)),
          report.setting("KV_CAPACITY_IN_FLIGHT", 1000),
          report.setting("KV_CAPACITY_JVM", "-XX:TieredStopAtLevel=1"));
      if (quota().toMillis() < 1 || period.toMillis() > 1_000) {
        throw new IllegalArgumentException(
            "set KV_CAPACITY_PERIOD_MS to at most 1000, and so that a node gets at least 1 ms per period");
      }
    }

    Duration quota() {
      return period.multipliedBy(millicores).dividedBy(1_000);
    }
  }

  @Override
  public String name() {
    return "capacity";
  }

  @Override
  public String description() {
    return "six nodes serve at least 1.6 times the requests of three, at equal CPU per node";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(10);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context)
      throws IOException, InterruptedException {
    LabReport report = new LabReport(context);
    Settings settings = new Settings(report, brief);
    boolean capped = canCap(report);
    var three = new CapacityRun(3, settings, report).run(context.directory().resolve("3"), capped);
    var six = new CapacityRun(6, settings, report).run(context.directory().resolve("6"), capped);
    List<String> problems = new ArrayList<>();
    three.forEach((workload, small) -> {
      CapacityRun.Sample large = Objects.requireNonNull(six.get(workload));
      double byThroughput = large.perSecond() / small.perSecond();
      double byCpu = small.busiestMicros() / large.busiestMicros();
      report.put(workload + "_throughput_ratio", byThroughput);
      report.put(workload + "_cpu_ratio", byCpu);
      if (Stream.of(small, large).anyMatch(each -> each.failures() > 0 || each.operations() == 0)) {
        problems.add(workload + " had failed requests, or served none");
      } else if (!brief && (capped ? byThroughput : byCpu) < RATIO_MIN) {
        problems.add(workload + " scales by less than " + RATIO_MIN);
      }
    });
    return report.outcome(
        Stream.concat(three.values().stream(), six.values().stream())
            .mapToLong(CapacityRun.Sample::operations)
            .sum(),
        problems);
  }

  private static boolean canCap(LabReport report) {
    try (CpuGroups groups = new CpuGroups()) {
      var unused = groups.create("probe");
      report.put("capped", "yes");
      return true;
    } catch (IOException refused) {
      report.put("capped", "no: " + refused);
      return false;
    }
  }
}
