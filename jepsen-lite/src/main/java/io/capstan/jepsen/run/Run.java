package io.capstan.jepsen.run;

import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.LoadDriver;
import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Recorder;
import io.capstan.jepsen.nemesis.Nemesis;
import io.capstan.jepsen.store.StoreClient;
import io.capstan.jepsen.store.Target;
import io.capstan.jepsen.workload.Lane;
import io.capstan.jepsen.workload.Reply;
import io.capstan.jepsen.workload.Request;
import io.capstan.jepsen.workload.Workload;
import io.capstan.runtime.Threads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * One execution of a plan. Clients send requests while faults are injected. After the last fault
 * has healed, the run waits for the replicas to converge and performs final reads on every node.
 * Not thread-safe.
 */
public final class Run {
  /** The time after which replicas that still differ are reported as not converged. */
  private static final Duration SETTLE_MAX = Duration.ofSeconds(25);

  private static final Duration SETTLE_PAUSE = Duration.ofMillis(250);
  private static final Duration START_PAUSE = Duration.ofSeconds(1);
  private static final Duration ENOUGH_PAUSE = Duration.ofMillis(200);
  private static final int LAST_READ_TRIES = 10;
  private static final Duration LAST_READ_PAUSE = Duration.ofMillis(200);

  private final Plan plan;
  private final Target target;
  private final Workload workload;
  private final List<Lane> lanes;
  private final Nemesis nemesis;
  private final Sufficiency sufficiency;
  private final Recorder recorder;
  private final Consumer<String> progress;
  private final AtomicInteger processes = new AtomicInteger();
  private final ExitWatch exits;
  private Plan effectivePlan;

  /**
   * The raw record of a run.
   *
   * @param events the events of all lanes, in order
   * @param outcomes the fault outcomes, in order
   * @param quietNanos the time after which no writes were sent
   * @param settled whether the replicas converged in time
   * @param nodes the node ids, in order
   */
  public record Recorded(
      List<Event> events,
      List<Nemesis.Outcome> outcomes,
      long quietNanos,
      boolean settled,
      List<String> nodes) {
    public Recorded {
      nodes = List.copyOf(nodes);
      events = List.copyOf(events);
      outcomes = List.copyOf(outcomes);
    }
  }

  /**
   * Creates a run.
   *
   * @param target the store, not yet started; the caller closes it
   * @param lanes the store's lanes, with the guarantees to check
   * @param sufficiency the minimum activity required on each lane
   * @param recorder the history recorder, which must share its clock with the nemesis
   * @param progress receives progress messages, one line at a time
   */
  public Run(
      Plan plan,
      Target target,
      Workload workload,
      List<Lane> lanes,
      Nemesis nemesis,
      Sufficiency sufficiency,
      Recorder recorder,
      Consumer<String> progress) {
    this.plan = plan;
    this.effectivePlan = plan;
    this.target = target;
    this.exits = new ExitWatch(target);
    this.workload = workload;
    this.lanes = List.copyOf(lanes);
    this.nemesis = nemesis;
    this.sufficiency = sufficiency;
    this.recorder = recorder;
    this.progress = progress;
  }

  /**
   * Executes the run, which takes somewhat longer than the plan's length.
   *
   * @param warmsUp whether to begin with a {@link WarmUp}
   * @param needsVerdict whether to abort after the warm-up if the store is too slow for a VALID
   *     verdict
   * @param overloaded whether the proxies are overloaded, so that clients should slow down
   * @throws io.capstan.jepsen.network.UnsupportedFaultException if a fault is unsupported
   * @throws io.capstan.client.shell.CommandFailed if the run is aborted after the warm-up
   */
  public Recorded execute(boolean warmsUp, boolean needsVerdict, BooleanSupplier overloaded) {
    progress.accept("starting " + plan.nodes() + " nodes");
    target.start();
    nemesis.awaitCanaries();
    Planner planner = new Planner(plan, lanes.size(), sufficiency);
    if (warmsUp) {
      effectivePlan =
          new WarmUp(target, workload, planner, recorder::nanos, progress)
              .run(lanes, ids(), needsVerdict);
    }
    List<Load> loads = lanes.stream().map(lane -> load(lane, overloaded)).toList();
    List<Nemesis.Outcome> outcomes;
    try (ProgressReporter reporter = new ProgressReporter().start()) {
      try {
        start(loads);
        long end = recorder.nanos() + planner.limit(effectivePlan.ratePerLane()).toNanos();
        outcomes = injectFaults(new ServedUnderFaults(loads, sufficiency.underFaultMin()), planner);
        awaitEnough(loads, planner, end);
      } finally {
        loads.forEach(Load::stop);
      }
    }
    boolean settled = awaitConvergence();
    long quietNanos = recorder.nanos();
    progress.accept("doing the final reads of every key on every node");
    readLast(loads);
    return new Recorded(recorder.events(), outcomes, quietNanos, settled, ids());
  }

  /** Returns the effective plan, which has a lower rate and a longer duration on a slow machine. */
  Plan effectivePlan() {
    return effectivePlan;
  }

  /** Describes the node exits that no fault explains. Call after {@link #execute}. */
  List<String> unexpectedExits() {
    return exits.finish();
  }

  private Load load(Lane lane, BooleanSupplier overloaded) {
    return new Load(target, workload, lane, effectivePlan, ids(), recorder, processes, overloaded);
  }

  private List<String> ids() {
    return target.nodes().stream().map(Node::id).toList();
  }

  private List<Nemesis.Outcome> injectFaults(ServedUnderFaults served, Planner planner) {
    List<Nemesis.Outcome> outcomes = new ArrayList<>();
    Plan fitted = effectivePlan;
    long start = recorder.nanos();
    while (outcomes.size() < effectivePlan.steps().size()) {
      Plan.Step step = effectivePlan.steps().get(outcomes.size());
      long before = served.fewestServed();
      long at = start + step.at().toNanos();
      awaitUntil(at);
      long until = Math.max(at, recorder.nanos()) + step.length().toNanos();
      boolean last = outcomes.size() + 1 == effectivePlan.steps().size();
      exits.beforeFault();
      outcomes.add(
          nemesis.run(
              outcomes.size(),
              step.fault(),
              step.on(),
              until,
              () -> served.getAsBoolean() || !last));
      served.faultEnded();
      exits.afterFault(outcomes.get(outcomes.size() - 1).injection());
      if (last) {
        Duration now = Duration.ofNanos(recorder.nanos() - start);
        effectivePlan =
            planner.afterLastFault(
                effectivePlan, now, served.fewestServed(), served.fewestServed() - before);
      }
    }
    Duration healed = Duration.ofNanos(recorder.nanos() - start);
    effectivePlan = planner.withQuietEnd(effectivePlan, fitted, healed);
    long seconds = Math.max(healed.toSeconds(), effectivePlan.length().toSeconds());
    if (seconds > fitted.length().toSeconds()) {
      progress.accept(
          "the faults took longer than planned: the load lasts for %d s".formatted(seconds));
    }
    awaitUntil(start + effectivePlan.length().toNanos());
    return outcomes;
  }

  /** Starts the clients, gradually on a slow machine, which would not recover from a burst. */
  private void start(List<Load> loads) {
    for (int client = 0; client < plan.processes(); client++) {
      loads.forEach(Load::start);
      boolean many = (client + 1) * loads.size() >= Throughput.CLIENTS_SAFE;
      if (many && effectivePlan.ratePerLane() < plan.ratePerLane()) {
        Await.sleep(START_PAUSE);
      }
    }
  }

  /**
   * Continues the load until each lane has served enough requests. It waits in rounds of the
   * planned length, and gives up after a round in which a lane was too slow to get there by {@code
   * endNanos}.
   */
  private void awaitEnough(List<Load> loads, Planner planner, long endNanos) {
    if (hasEnough(loads)) {
      return;
    }
    progress.accept(
        "continuing until each lane has served %d requests"
            .formatted(sufficiency.acknowledgedMin()));
    Duration round = plan.length();
    boolean canCatchUp = true;
    while (canCatchUp && !hasEnough(loads)) {
      long[] before = loads.stream().mapToLong(Load::served).toArray();
      long until = recorder.nanos() + round.toNanos();
      while (recorder.nanos() < until && !hasEnough(loads)) {
        Await.sleep(ENOUGH_PAUSE);
      }
      Duration left = Duration.ofNanos(endNanos - recorder.nanos());
      for (int i = 0; i < before.length; i++) {
        long served = loads.get(i).served();
        canCatchUp &= planner.canCatchUp(served, served - before[i], round, left);
      }
    }
  }

  private boolean hasEnough(List<Load> loads) {
    return loads.stream().allMatch(load -> load.served() >= sufficiency.acknowledgedMin());
  }

  private void awaitUntil(long nanos) {
    Await.sleep(Duration.ofNanos(nanos - recorder.nanos()));
  }

  private boolean awaitConvergence() {
    progress.accept("waiting for the replicas to converge");
    try {
      target.awaitMoved();
      Duration took =
          new Await(recorder::nanos, SETTLE_PAUSE)
              .until(() -> "replicas are equal", SETTLE_MAX, target::isSettled);
      progress.accept("replicas converged after " + took.toMillis() + " ms");
      return true;
    } catch (IllegalStateException timeout) {
      progress.accept("replicas did not converge within " + SETTLE_MAX.toSeconds() + " s");
      return false;
    }
  }

  /**
   * Performs the final reads. With regions, they wait for round trips, so all nodes read at once.
   */
  private void readLast(List<Load> loads) {
    for (Load load : loads) {
      List<Request> reads = workload.lastReads(load.sentRequests(), ids());
      LoadDriver readers = new LoadDriver("jepsen-final-reads");
      Consumer<Runnable> executor = plan.regions().isPresent() ? readers::start : Runnable::run;
      ids().forEach(node -> executor.accept(() -> readLast(load, reads, node)));
      readers.stop();
    }
  }

  private void readLast(Load load, List<Request> reads, String node) {
    try (StoreClient client = target.client(load.lane())) {
      boolean responsive = true;
      for (Request read : reads) {
        if (read.node().equals(node) && canReflectNode(load.lane(), read)) {
          responsive = readLast(load, client, read, responsive ? LAST_READ_TRIES : 1);
        }
      }
    }
  }

  /**
   * Performs one final read, with retries. Each attempt uses a new process number, because final
   * reads belong to no session. A reply served by a node other than the requested one does not
   * count.
   *
   * @return true if the read succeeded
   */
  private boolean readLast(Load load, StoreClient client, Request read, int tries) {
    for (int attempt = 0; attempt < tries; attempt++) {
      Reply reply = load.sendAndRecord(client, processes.getAndIncrement(), read);
      if (reply.type() == Event.Type.OK
          && load.lane().reflectsNode(read.node(), read.value(), reply.servedBy())) {
        return true;
      }
      Await.sleep(LAST_READ_PAUSE);
    }
    return false;
  }

  /** Returns false for a read of one replica at a node that has none. */
  private boolean canReflectNode(Lane lane, Request read) {
    return lane.reflectsNode(read.node(), read.value(), /* servedBy= */ "")
        || target.hasReplica(lane, read.prefixedWith(lane));
  }

  /** A background thread that reports progress once per second. */
  private final class ProgressReporter implements AutoCloseable {
    private final long start = recorder.nanos();
    private volatile boolean ended;

    ProgressReporter start() {
      var unused = Threads.start("jepsen-progress", this::run);
      return this;
    }

    private void run() {
      while (!ended) {
        Await.sleep(Duration.ofSeconds(1));
        if (!ended) {
          progress.accept(line());
        }
      }
    }

    private String line() {
      return "%3d s: %d ok, %d fail, %d info"
          .formatted(
              Duration.ofNanos(recorder.nanos() - start).toSeconds(),
              recorder.count(Event.Type.OK),
              recorder.count(Event.Type.FAIL),
              recorder.count(Event.Type.INFO));
    }

    @Override
    public void close() {
      ended = true;
    }
  }
}
