package io.capstan.sim;

import io.capstan.server.node.Substitutes;
import io.capstan.sim.environment.Coroutines;
import io.capstan.sim.environment.Events;
import io.capstan.sim.environment.Network;
import io.capstan.sim.environment.SimulatedClock;
import io.capstan.v1.Duty;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/** A simulated cluster and its clients, which run a plan until all replicas have converged. */
final class SimulatedCluster {
  private static final Duration SETTLES_WITHIN = Duration.ofMinutes(5);
  private static final long PURGED_AFTER_MILLIS = 100;
  private static final long POLL_NANOS = Duration.ofSeconds(1).toNanos();

  private final Plan plan;
  private final Formation formation;
  private final Events events = new Events();
  private final SimulatedClock referenceClock = new SimulatedClock(events);
  private final SimulatedMetadata metadata;
  private final Judge judge;
  private final Coverage coverage = new Coverage(this::faults);
  private final Network network;
  private final Map<String, SimulatedNode> nodes = new LinkedHashMap<>();
  private final List<SimulatedClient> clients = new ArrayList<>();
  private final EndState end;
  private final ClientBugs clientBugs;
  private final CrdtJudge crdts;

  SimulatedCluster(Plan plan, Substitutes substitutes) {
    this(plan, substitutes, ClientBugs.NONE);
  }

  SimulatedCluster(Plan plan, Substitutes substitutes, ClientBugs clientBugs) {
    this.plan = plan;
    this.clientBugs = clientBugs;
    this.crdts = new CrdtJudge(this, plan);
    this.formation = Formation.of(plan);
    SplittableRandom random = new SplittableRandom(~plan.seed());
    this.metadata = new SimulatedMetadata(this, formation, plan, random.split());
    this.judge =
        new Judge(key -> metadata.purgedMillis(formation.slice(key)), this::reachedByTwoMillis);
    network = new Network(events, random.split());
    if (plan.hasRegions()) {
      network.spread(Regions::delayNanos);
    }
    for (String id : formation.nodes()) {
      nodes.put(id, new SimulatedNode(id, this, formation.metadata(), substitutes, random.split()));
    }
    end = new EndState(plan, formation, metadata, nodes.values());
    for (int i = 0; i < plan.clients(); i++) {
      clients.add(new SimulatedClient("c" + i, this, random.split()));
    }
  }

  Plan plan() {
    return plan;
  }

  ClientBugs clientBugs() {
    return clientBugs;
  }

  CrdtJudge crdts() {
    return crdts;
  }

  Formation formation() {
    return formation;
  }

  SimulatedMetadata metadata() {
    return metadata;
  }

  Events events() {
    return events;
  }

  Network network() {
    return network;
  }

  Judge judge() {
    return judge;
  }

  Coverage coverage() {
    return coverage;
  }

  DiskWatch watchOf(String node) {
    return new DiskWatch(
        node,
        formation.diskKeys(),
        slice -> node(node).holdsSlice(slice),
        judge,
        coverage,
        metadata::purgedMillis);
  }

  SimulatedNode node(String id) {
    SimulatedNode node = nodes.get(id);
    if (node == null) {
      throw new IllegalArgumentException("no node " + id);
    }
    return node;
  }

  /** Returns the correct time in milliseconds since the Unix epoch. */
  long wallMillis() {
    return referenceClock.millis();
  }

  /** Returns the latest time that the clock of any node has reached. */
  long latestMillis() {
    return nodes.values().stream()
        .mapToLong(node -> node.clock().latestMillis())
        .max()
        .orElseThrow();
  }

  /** Returns the latest time that the clocks of two nodes have reached. */
  private long reachedByTwoMillis() {
    long[] latest =
        nodes.values().stream().mapToLong(node -> node.clock().latestMillis()).sorted().toArray();
    return latest[latest.length - 2];
  }

  Outcome run() {
    if (!plan.hasRegions()) {
      return runPlan();
    }
    Coroutines tasks = events.useCoroutines();
    try (tasks) {
      return runPlan();
    }
  }

  private Outcome runPlan() {
    nodes.values().forEach(node -> node.start(false));
    scheduleFrom(0);
    runUntil(Duration.ofMillis(plan.slower() * plan.lastsMillis()).toNanos());
    healAll();
    long limit = events.nowNanos() + SETTLES_WITHIN.toNanos();
    while (judge.violation().isEmpty() && !isSettled() && events.nowNanos() < limit) {
      runUntil(events.nowNanos() + POLL_NANOS);
    }
    if (judge.violation().isEmpty()) {
      end.judge(judge);
      crdts.atEnd();
    }
    return new Outcome(
        plan.seed(),
        judge.violation(),
        events.done(),
        Duration.ofNanos(events.nowNanos()),
        judge.reads(),
        coverage.cells(),
        judge.purgedRows());
  }

  private void runUntil(long nanos) {
    events.runWhile(() -> judge.violation().isEmpty(), nanos);
  }

  /** Schedules the steps one at a time, because a large event queue is slower to keep in order. */
  private void scheduleFrom(int next) {
    if (next < plan.steps().size()) {
      Step step = plan.steps().get(next);
      events.after(
          Duration.ofMillis(plan.slower() * step.atMillis()).toNanos() - events.nowNanos(),
          () -> {
            execute(step);
            scheduleFrom(next + 1);
          });
    }
  }

  private void execute(Step step) {
    if (step instanceof Step.Write write) {
      clients.get(write.client()).take(write);
    } else if (step instanceof Step.Read read) {
      clients.get(read.client()).take(read);
    } else if (step instanceof Step.Crdt crdt) {
      clients.get(crdt.client()).take(crdt);
    } else if (step instanceof Step.Travel travel) {
      clients.get(travel.client()).take(travel);
    } else if (step instanceof Step.SetClientClock clock) {
      clients.get(clock.client()).setClock(clock.errorMillis());
    } else if (step instanceof Step.FutureCookie cookie) {
      clients.get(cookie.client()).useFutureCookie();
    } else if (step instanceof Step.HandOver handOver) {
      clients.get(handOver.client()).handOver();
    } else {
      executeOnCluster(step);
    }
  }

  private void executeOnCluster(Step step) {
    if (step instanceof Step.Cut cut) {
      network.cut(cut.nodes());
    } else if (step instanceof Step.Heal) {
      network.cut(Set.of());
    } else if (step instanceof Step.Disturb disturb) {
      network.disturb(disturb.lost(), disturb.twice());
    } else if (step instanceof Step.Kill kill) {
      node(kill.node()).kill();
    } else if (step instanceof Step.Start start) {
      start(node(start.node()));
    } else if (step instanceof Step.Restart restart) {
      node(restart.node()).restart();
    } else if (step instanceof Step.Wipe wipe) {
      wipe(node(wipe.node()));
    } else if (step instanceof Step.SetClock clock) {
      node(clock.node()).clock().set(clock.errorMillis());
    } else if (step instanceof Step.Drift drift) {
      node(drift.node()).clock().drift(drift.perMille());
    } else if (step instanceof Step.FailDisk disk) {
      node(disk.node()).disk().fail(disk.fails());
    } else if (step instanceof Step.SlowDisk disk) {
      node(disk.node()).disk().syncIn(Duration.ofMillis(disk.syncMillis()));
    } else if (step instanceof Step.Drain drain) {
      metadata.plan(drain.node(), Duty.DUTY_LEAVES);
    } else if (step instanceof Step.Add add) {
      metadata.plan(add.node(), Duty.DUTY_HOLDS);
    } else if (step instanceof Step.SetReplication replication) {
      metadata.setReplication(replication.factor());
    } else if (step instanceof Step.SetRegionReplicas count) {
      metadata.setReplicas(count.region(), count.replicas());
    } else if (step instanceof Step.PurgeByAge) {
      metadata.purge(wallMillis() - PURGED_AFTER_MILLIS);
    } else {
      throw new AssertionError(step);
    }
  }

  private static void start(SimulatedNode node) {
    if (!node.isUp()) {
      node.start(false);
    }
  }

  private static void wipe(SimulatedNode node) {
    node.kill();
    node.disk().wipe();
    node.disk().fail(false);
    node.start(true);
  }

  private void healAll() {
    network.cut(Set.of());
    network.disturb(0, Network.TWICE_USUAL);
    clients.forEach(client -> client.setClock(0));
    for (SimulatedNode node : nodes.values()) {
      node.clock().drift(0);
      node.clock().set(0);
      node.disk().fail(false);
      node.disk().syncIn(Duration.ZERO);
      start(node);
    }
  }

  private Set<Fault> faults() {
    Set<Fault> faults = EnumSet.noneOf(Fault.class);
    add(faults, Fault.CUT, network.isCut());
    add(faults, Fault.NETWORK, network.isDisturbed());
    for (SimulatedNode node : nodes.values()) {
      add(faults, Fault.KILL, !node.isUp());
      add(faults, Fault.LOST_DISK, node.disk().lacksRows());
      add(faults, Fault.FAILING_DISK, node.disk().fails());
      add(faults, Fault.CLOCK, node.clock().isSetWrong());
      add(faults, Fault.DRIFT, node.clock().drifts());
    }
    return faults;
  }

  private static void add(Set<Fault> faults, Fault fault, boolean isActive) {
    if (isActive) {
      faults.add(fault);
    }
  }

  private boolean isSettled() {
    return clients.stream().allMatch(SimulatedClient::isIdle)
        && end.isSettled()
        && crdts.unfinished().isEmpty();
  }
}
