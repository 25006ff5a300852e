package io.capstan.jepsen.run;

import static io.capstan.jepsen.run.RefusedPlanException.preparing;

import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.liveness.Noise;
import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.cluster.Directories;
import io.capstan.jepsen.cluster.NoiseMonitor;
import io.capstan.jepsen.history.Recorder;
import io.capstan.jepsen.nemesis.Faults;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.nemesis.Nemesis;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.store.Target;
import io.capstan.jepsen.workload.Guarantee;
import io.capstan.jepsen.workload.Lane;
import io.capstan.jepsen.workload.Workload;
import io.capstan.jepsen.workload.Workloads;
import io.capstan.runtime.BuildInfo;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The entry point that executes a plan and checks the result. The plan, history and facts are saved
 * to a directory before checking starts, and the history is written as it is recorded.
 *
 * @param stores creates networks and stores by name
 * @param promised the guarantees to check on every lane; if empty, those that the store claims
 * @param enough the minimum activity required on each lane
 * @param heapBytes the memory limit for checking
 * @param version the Capstan version, for the report
 * @param progress receives progress messages, one line at a time; called from several threads
 * @param needsVerdict whether to abort after the warm-up if the store is too slow for a VALID
 *     verdict. A search for a violation needs no minimum number of requests, and runs anyway
 * @param warmsUp whether unrecorded load precedes the run and determines its rate
 */
public record Harness(
    Stores stores,
    Optional<Set<Guarantee>> promised,
    Sufficiency enough,
    long heapBytes,
    String version,
    Consumer<String> progress,
    boolean needsVerdict,
    boolean warmsUp) {
  /** The time limit for checking all lanes. */
  public static final Duration JUDGING_MAX = Duration.ofMinutes(1);

  /** Creates a harness that runs its plans however slow the store is. */
  public Harness(
      Stores stores,
      Optional<Set<Guarantee>> promised,
      Sufficiency enough,
      long heapBytes,
      String version,
      Consumer<String> progress) {
    this(stores, promised, enough, heapBytes, version, progress, false, true);
  }

  /** Returns a harness that records from the first request on. */
  public Harness withoutWarmUp() {
    return new Harness(stores, promised, enough, heapBytes, version, progress, needsVerdict, false);
  }

  /** Returns the running Capstan version, for the report. */
  public static String release() {
    return "Capstan " + BuildInfo.current().describe();
  }

  /**
   * Executes a plan and checks its history.
   *
   * @param directory a new directory, which is removed if the plan is rejected
   * @param begun the wall-clock start time
   * @throws RefusedPlanException if the plan cannot be executed on this machine
   */
  public RunResult run(Plan plan, RunDirectory directory, Instant begun) throws IOException {
    Recorder recorder = new Recorder(Ticker.system());
    try (FaultyNetwork network = preparing(() -> stores.network(plan, recorder::nanos));
        Target target = preparing(() -> target(plan, network, directory, recorder))) {
      return run(plan, directory, begun, recorder, network, target);
    } catch (RefusedPlanException refusal) {
      Directories.remove(directory.root());
      throw refusal;
    }
  }

  private Target target(
      Plan plan, FaultyNetwork network, RunDirectory directory, Recorder recorder) {
    return stores.target(plan, network, directory.nodes(), recorder::nanos);
  }

  /** Executes a plan on a network and store that have not been started. The caller closes them. */
  RunResult run(
      Plan plan,
      RunDirectory directory,
      Instant begun,
      Recorder recorder,
      FaultyNetwork network,
      Target target)
      throws IOException {
    Faults faults = new Faults(network, target, recorder::nanos, Randoms.seeded(plan.seed()));
    Workload workload = preparing(() -> Workloads.named(plan.workload()));
    List<Lane> lanes = preparing(() -> lanes(plan, target, workload, faults));
    directory.becomeLatest();
    progress.accept("seed " + plan.seed() + "; output goes to " + directory.root());
    directory.writePlan(directory.plan(), plan);
    Nemesis nemesis = new Nemesis(faults, target, recorder::nanos, progress);
    Run run = new Run(plan, target, workload, lanes, nemesis, enough, recorder, progress);
    Run.Recorded recorded;
    Noise noise;
    try (NoiseMonitor monitor = NoiseMonitor.start(recorder::nanos)) {
      network.proxyLoop().ifPresent(monitor::watch);
      recorded = execute(run, directory, recorder, monitor);
      noise = monitor.stop();
    }
    directory.writeNoise(noise); // Before the facts, which mark the run as complete.
    Plan effectivePlan = run.effectivePlan();
    directory.writePlan(directory.plan(), effectivePlan);
    LivenessFacts liveness = new LivenessFacts(stores.timeout(), run.unexpectedExits());
    List<Lane> judged =
        lanes.stream().map(lane -> lane.withShardStarts(target.shardStarts())).toList();
    StoredRun stored =
        new StoredRun(
            effectivePlan,
            Facts.of(version, begun, enough, judged, recorded, liveness),
            recorded,
            Optional.of(noise));
    directory.writeFacts(stored.facts());
    directory.writePlan(directory.executedPlan(), withActualTargets(effectivePlan, recorded));
    progress.accept("checking " + recorded.events().size() + " events");
    return stored.result(Bounds.within(heapBytes, JUDGING_MAX, Ticker.system()));
  }

  /** Validates the plan and returns its lanes. */
  private List<Lane> lanes(Plan plan, Target target, Workload workload, Faults faults) {
    plan.steps().forEach(step -> faults.require(step.fault(), step.on()));
    List<Lane> lanes = lanes(plan, target, workload);
    if (plan.lanes().isEmpty() && lanes.stream().anyMatch(Lane::drivesLibrary)) {
      throw new IllegalArgumentException(
          "the workload %s needs --lanes, such as python,python-asyncio,typescript,java"
              .formatted(workload.name()));
    }
    if (lanes.isEmpty()) {
      throw new IllegalArgumentException(
          "the workload %s cannot be run on any lane of %s"
              .formatted(workload.name(), target.name()));
    }
    plan.requireWithinBound(lanes.size());
    return lanes;
  }

  private List<Lane> lanes(Plan plan, Target target, Workload workload) {
    List<Lane> lanes = new ArrayList<>();
    boolean losesData =
        plan.steps().stream().anyMatch(step -> Faults.isDataLossFault(step.fault()));
    List<String> names = target.lanes().stream().map(Lane::name).toList();
    for (String name : plan.lanes()) {
      if (!names.contains(name)) {
        throw new IllegalArgumentException(
            "%s has no lane \"%s\"; it has %s".formatted(target.name(), name, names));
      }
    }
    boolean skewsClocks =
        plan.steps().stream()
            .anyMatch(
                step -> Faults.isClockFault(step.fault()) || Faults.isLongPauseFault(step.fault()));
    boolean suitsUsual = target.lanes().stream().filter(target::isUsual).anyMatch(workload::suits);
    for (Lane lane : target.lanes()) {
      boolean chosen =
          plan.lanes().isEmpty()
              ? target.isUsual(lane) || !suitsUsual
              : plan.lanes().contains(lane.name());
      if (chosen && workload.suits(lane)) {
        Lane kept = losesData ? target.withReplicaDataLoss(lane) : lane;
        kept = skewsClocks ? kept.without(Guarantee.LEASE_TIME) : kept;
        lanes.add(promised.map(lane::withPromised).orElse(kept));
      } else if (chosen && !plan.lanes().isEmpty()) {
        throw new IllegalArgumentException(
            "the workload %s cannot be run on the lane %s".formatted(workload.name(), lane.name()));
      }
    }
    return lanes;
  }

  private Run.Recorded execute(
      Run run, RunDirectory directory, Recorder recorder, NoiseMonitor monitor) throws IOException {
    try (HistoryStream unused = HistoryStream.open(directory.history(), recorder)) {
      return run.execute(warmsUp, needsVerdict, monitor::areProxiesOverloaded);
    }
  }

  /** Returns a copy of the plan with the nodes and links that its faults actually targeted. */
  private static Plan withActualTargets(Plan plan, Run.Recorded recorded) {
    List<Plan.Step> steps = new ArrayList<>();
    for (int i = 0; i < plan.steps().size(); i++) {
      Plan.Step step = plan.steps().get(i);
      Injection injection = recorded.outcomes().get(i).injection();
      List<String> on = new ArrayList<>(injection.nodes().stream().sorted().toList());
      injection.links().stream().sorted().map(Link::toString).forEach(on::add);
      steps.add(new Plan.Step(step.fault(), step.at(), step.length(), on));
    }
    return plan.with(steps);
  }
}
