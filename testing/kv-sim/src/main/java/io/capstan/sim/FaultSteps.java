package io.capstan.sim;

import io.capstan.sim.environment.Network;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A generator of the steps that start and end the faults of one plan. */
final class FaultSteps {
  /** The fault-free initial period, in which all nodes make contact with each other. */
  static final int WELL_MILLIS = 500;

  static final int FAULT_MILLIS_MIN = 300;
  static final int FAULT_MILLIS_MAX = 4_000;

  private static final int FAULTS_MIN = 3;
  private static final int FAULTS_MAX = 6;
  private static final int RESTARTS_MAX = 2;
  private static final int LONG_EVERY = 3;
  private static final int LONG_MILLIS_MAX = 10_000;
  private static final int OVERLAP_EVERY = 3;
  private static final int OVERLAP_WITHIN_MILLIS = 1_000;
  private static final int CLOCK_ERROR_MAX = 20_000;

  /** Far above real clock drift, so that a clock exceeds the skew limit within one run. */
  private static final int DRIFT_PER_MILLE_MAX = 900;

  /** Long enough for a node that has lost its disk to rebuild from a reachable replica. */
  private static final int REBUILD_MILLIS = 5_000;

  private final SplittableRandom random;
  private final int nodes;
  private final List<Step> steps = new ArrayList<>();
  private boolean wiped;

  private FaultSteps(SplittableRandom random, int nodes) {
    this.random = random;
    this.nodes = nodes;
  }

  /** Returns the steps of several random faults, unsorted. */
  static List<Step> of(SplittableRandom random, int nodes) {
    FaultSteps faults = new FaultSteps(random, nodes);
    int count = random.nextInt(FAULTS_MIN, FAULTS_MAX + 1);
    if (random.nextInt(OVERLAP_EVERY) == 0) {
      faults.addOverlapping(count);
    } else {
      faults.addScattered(count);
    }
    for (int i = random.nextInt(RESTARTS_MAX + 1); i > 0; i--) {
      faults.add(new Step.Restart(random.nextInt(WELL_MILLIS, Plan.MILLIS), faults.anyNode()));
    }
    return faults.steps;
  }

  private void addScattered(int count) {
    for (int i = 0; i < count; i++) {
      Fault fault = anyFault();
      if (fault == Fault.LOST_DISK && random.nextBoolean()) {
        addWipeBetweenCuts();
      } else {
        add(fault, random.nextInt(WELL_MILLIS, Plan.MILLIS));
      }
    }
  }

  /**
   * Starts the other faults just after the clients have switched to the other side of a partition.
   * Sessions rarely miss their rows at any other time.
   */
  private void addOverlapping(int count) {
    long switchAt = random.nextInt(Plan.MILLIS / 4, Plan.MILLIS * 3 / 4);
    addAlternatingCut(switchAt);
    for (int left = count - 1; left > 0; ) {
      Fault fault = anyFault();
      if (fault != Fault.CUT) { // a second partition would end the first
        add(fault, switchAt + random.nextInt(OVERLAP_WITHIN_MILLIS));
        left--;
      }
    }
  }

  /**
   * Picks a random fault. At most one disk is lost, because a second loss could destroy the only
   * remaining copy of a row.
   */
  private Fault anyFault() {
    List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
    if (wiped) {
      faults.remove(Fault.LOST_DISK);
    } else {
      faults.add(Fault.LOST_DISK); // twice as likely
    }
    return faults.get(random.nextInt(faults.size()));
  }

  private void add(Fault fault, long at) {
    long end = at + lastsMillis();
    String node = anyNode();
    switch (fault) {
      case CUT -> addCut(at, end);
      case NETWORK ->
          add(
              new Step.Disturb(at, random.nextInt(300), random.nextInt(300)),
              new Step.Disturb(end, 0, Network.TWICE_USUAL));
      case KILL -> add(new Step.Kill(at, node), new Step.Start(end, node));
      case LOST_DISK -> addWipe(at, node);
      case FAILING_DISK ->
          add(new Step.FailDisk(at, node, true), new Step.FailDisk(end, node, false));
      case CLOCK ->
          add(
              new Step.SetClock(at, node, random.nextInt(-CLOCK_ERROR_MAX, CLOCK_ERROR_MAX)),
              new Step.SetClock(end, node, 0));
      case DRIFT -> addDrift(at, end, node);
    }
  }

  /** Returns a random duration. Some faults outlast a complete rebuild or slice move. */
  private int lastsMillis() {
    return random.nextInt(LONG_EVERY) == 0
        ? random.nextInt(FAULT_MILLIS_MAX, LONG_MILLIS_MAX)
        : random.nextInt(FAULT_MILLIS_MIN, FAULT_MILLIS_MAX);
  }

  private void add(Step... more) {
    steps.addAll(List.of(more));
  }

  private void addWipe(long at, String node) {
    wiped = true;
    add(new Step.Wipe(at, node));
  }

  /** Makes a clock run fast or slow, and corrects it at the end. */
  private void addDrift(long at, long end, String node) {
    int perMille = random.nextInt(1, DRIFT_PER_MILLE_MAX + 1);
    add(
        new Step.Drift(at, node, random.nextBoolean() ? perMille : -perMille),
        new Step.Drift(end, node, 0),
        new Step.SetClock(end, node, 0));
  }

  /** Adds a partition in which clients reach only one side. Half of the partitions alternate. */
  private void addCut(long at, long end) {
    if (random.nextBoolean()) {
      addAlternatingCut(at);
      return;
    }
    Set<String> group = new HashSet<>();
    int size = random.nextInt(1, nodes);
    while (group.size() < size) {
      group.add(anyNode());
    }
    add(new Step.Cut(at, group), new Step.Heal(end));
  }

  /**
   * Adds a partition in which clients reach only one node until {@code switchAt}, then the others.
   */
  private void addAlternatingCut(long switchAt) {
    String alone = anyNode();
    Set<String> others =
        IntStream.range(0, nodes)
            .mapToObj(this::node)
            .filter(node -> !node.equals(alone))
            .collect(Collectors.toSet());
    add(
        new Step.Cut(Math.max(WELL_MILLIS, switchAt - FAULT_MILLIS_MAX), others),
        new Step.Cut(switchAt, Set.of(alone)),
        new Step.Heal(switchAt + FAULT_MILLIS_MAX));
  }

  /**
   * Wipes a node's disk just as a replica that missed writes returns and the replica that has them
   * is partitioned away.
   */
  private void addWipeBetweenCuts() {
    int number = random.nextInt(nodes);
    long at = random.nextInt(WELL_MILLIS, Plan.MILLIS / 2);
    long wipe = at + random.nextInt(FAULT_MILLIS_MIN, FAULT_MILLIS_MAX / 2);
    add(new Step.Cut(at, Set.of(node(number + 1))));
    addWipe(wipe, node(number));
    add(new Step.Cut(wipe, Set.of(node(number + 2))), new Step.Heal(wipe + REBUILD_MILLIS));
  }

  private String anyNode() {
    return node(random.nextInt(nodes));
  }

  private String node(int number) {
    return Plan.node(number % nodes);
  }
}
