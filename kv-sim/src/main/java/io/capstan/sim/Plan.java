package io.capstan.sim;

import io.capstan.v1.Level;
import io.capstan.v1.Quorum;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * What a seed has happen: how many nodes and clients there are, what the clients do, and which
 * faults come in between.
 *
 * @param syncMillis until a row is on the disks for sure; 0: before its write is answered
 * @param steps in the order of their times
 * @param lastsMillis when the last step is done, and with it the last fault
 */
record Plan(
    long seed,
    int nodes,
    int clients,
    int keys,
    int syncMillis,
    List<Step> steps,
    long lastsMillis) {
  static final int KEYS_MAX = 24;
  private static final int NODES_MIN = 3;
  private static final int PURGES_EVERY = 4;
  private static final int MOVES_EVERY = 3;
  private static final int MOVES_MAX = 3;
  private static final int SLOWER = 8;
  private static final int NODES_MAX = 7;
  private static final int OPERATIONS = 200;
  private static final int FAULTS_MIN = 3;
  private static final int FAULTS_MAX = 6;
  private static final int MILLIS = 8_000;

  /** Before the first fault every node has met the others. */
  private static final int WELL_MILLIS = 500;

  private static final int FAULT_MILLIS_MIN = 300;
  private static final int FAULT_MILLIS_MAX = 4_000;
  private static final int CLOCK_ERROR_MAX = 20_000;
  private static final int TTL_MILLIS_MIN = 100;
  private static final int TTL_MILLIS_MAX = 5_000;
  private static final int SYNC_MILLIS = 1_000;

  /** Until a node that has lost its disk has had the time to merge with one that it can ask. */
  private static final int REBUILD_MILLIS = 5_000;

  Plan {
    steps = List.copyOf(steps);
  }

  static Plan of(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    // Where every node has every key, each fault concerns all.
    int nodes = random.nextInt(2) == 0 ? NODES_MIN : random.nextInt(NODES_MIN, NODES_MAX + 1);
    if (moves(seed)) {
      nodes = Math.max(nodes, NODES_MIN + 1); // one without a slice, to which it can go
    }
    int clients = random.nextInt(2, 9);
    int keys = random.nextInt(2, KEYS_MAX + 1);
    int syncMillis = random.nextInt(4) == 0 ? SYNC_MILLIS : 0;
    boolean hasty = random.nextInt(3) == 0;
    List<Step> steps = new ArrayList<>();
    for (int i = 0; i < OPERATIONS; i++) {
      steps.add(operation(random, clients, keys, hasty));
    }
    int faults = random.nextInt(FAULTS_MIN, FAULTS_MAX + 1);
    boolean wiped = false;
    for (int i = 0; i < faults; i++) {
      wiped |= addFault(random, nodes, !wiped, steps);
    }
    if (moves(seed)) {
      addMoves(random, nodes, steps);
    }
    steps.add(new Step.HandOver(random.nextInt(MILLIS), random.nextInt(clients)));
    steps.sort(Comparator.comparingLong(Step::atMillis));
    long last = steps.get(steps.size() - 1).atMillis();
    return new Plan(seed, nodes, clients, keys, syncMillis, steps, last);
  }

  /**
   * Whether deleted rows are removed during the run. That takes a while, so that everything else
   * takes its time too.
   */
  boolean purges() {
    return seed % PURGES_EVERY == 0;
  }

  /** Whether slices come to other nodes during the run. */
  boolean moves() {
    return moves(seed);
  }

  private static boolean moves(long seed) {
    return seed % MOVES_EVERY == 0;
  }

  /** By how much more time passes between two steps. */
  int slower() {
    return purges() ? SLOWER : 1;
  }

  /** The same with other steps. */
  Plan with(List<Step> others) {
    return new Plan(seed, nodes, clients, keys, syncMillis, others, lastsMillis);
  }

  /**
   * A request.
   *
   * @param hasty whether most wait for one replica alone
   */
  private static Step operation(SplittableRandom random, int clients, int keys, boolean hasty) {
    long at = random.nextInt(MILLIS);
    int client = random.nextInt(clients);
    // Half of the requests are for a client's own key, which it reads again.
    int key = random.nextInt(2) == 0 ? client % keys : random.nextInt(keys);
    Quorum quorum =
        hasty && random.nextInt(4) > 0 ? Quorum.QUORUM_ONE : Quorum.forNumber(random.nextInt(4));
    if (random.nextInt(2) == 0) {
      boolean deletes = random.nextInt(5) == 0;
      boolean expires = !deletes && random.nextInt(5) == 0;
      long ttl = expires ? random.nextInt(TTL_MILLIS_MIN, TTL_MILLIS_MAX) : 0;
      return new Step.Write(at, client, key, deletes, ttl, quorum);
    }
    Level level =
        switch (random.nextInt(4)) {
          case 0 -> Level.LEVEL_EVENTUAL;
          case 1 -> Level.LEVEL_BOUNDED;
          default -> Level.LEVEL_SESSION;
        };
    return new Step.Read(at, client, key, level, quorum);
  }

  /**
   * Adds a fault and its end.
   *
   * @param mayWipe a second disk that is lost may take what only the first one had
   * @return whether a disk is lost
   */
  private static boolean addFault(
      SplittableRandom random, int nodes, boolean mayWipe, List<Step> steps) {
    long at = random.nextInt(WELL_MILLIS, MILLIS);
    long end = at + random.nextInt(FAULT_MILLIS_MIN, FAULT_MILLIS_MAX);
    int number = random.nextInt(nodes);
    String node = node(number, nodes);
    switch (random.nextInt(mayWipe ? 7 : 5)) {
      case 0 -> addCut(random, nodes, at, end, steps);
      case 1 -> {
        steps.add(new Step.Kill(at, node));
        steps.add(new Step.Start(end, node));
      }
      case 2 -> {
        steps.add(new Step.Disturb(at, random.nextInt(300), random.nextInt(300)));
        steps.add(new Step.Disturb(end, 0, Network.TWICE_USUAL));
      }
      case 3 -> {
        steps.add(new Step.SetClock(at, node, random.nextInt(-CLOCK_ERROR_MAX, CLOCK_ERROR_MAX)));
        steps.add(new Step.SetClock(end, node, 0));
      }
      case 4 -> {
        steps.add(new Step.FailDisk(at, node, true));
        steps.add(new Step.FailDisk(end, node, false));
      }
      case 5 -> {
        steps.add(new Step.Wipe(at, node));
        return true;
      }
      default -> {
        addAwayInTurns(random, number, nodes, steps);
        return true;
      }
    }
    return false;
  }

  /** Clients reach one side. In half of the cuts that is one node, and then all the others. */
  private static void addCut(
      SplittableRandom random, int nodes, long at, long end, List<Step> steps) {
    Set<String> group = new HashSet<>();
    boolean turns = random.nextInt(2) == 0;
    int size = turns ? 1 : random.nextInt(1, nodes);
    while (group.size() < size) {
      group.add(node(random.nextInt(nodes), nodes));
    }
    if (turns) {
      steps.add(new Step.Cut(Math.max(WELL_MILLIS, at - FAULT_MILLIS_MAX), others(group, nodes)));
    }
    steps.add(new Step.Cut(at, group));
    steps.add(new Step.Heal(turns ? at + FAULT_MILLIS_MAX : end));
  }

  private static Set<String> others(Set<String> group, int nodes) {
    return IntStream.range(0, nodes)
        .mapToObj(number -> node(number, nodes))
        .filter(node -> !group.contains(node))
        .collect(Collectors.toSet());
  }

  /** Nodes give their slices away, and most get some back, whether or not they were done. */
  private static void addMoves(SplittableRandom random, int nodes, List<Step> steps) {
    int moves = random.nextInt(1, MOVES_MAX + 1);
    for (int i = 0; i < moves; i++) {
      String node = node(random.nextInt(nodes), nodes);
      long at = random.nextInt(WELL_MILLIS, MILLIS);
      steps.add(new Step.Drain(at, node));
      if (random.nextInt(4) > 0) {
        steps.add(new Step.Add(at + random.nextInt(FAULT_MILLIS_MIN, FAULT_MILLIS_MAX), node));
      }
    }
  }

  private static String node(int number, int nodes) {
    return "n" + (1 + number % nodes);
  }

  /**
   * A node loses its disk, when another one has just come back that missed writes, and the one that
   * has them goes away.
   */
  private static void addAwayInTurns(
      SplittableRandom random, int wiped, int nodes, List<Step> steps) {
    long at = random.nextInt(WELL_MILLIS, MILLIS / 2);
    long wipe = at + random.nextInt(FAULT_MILLIS_MIN, FAULT_MILLIS_MAX / 2);
    steps.add(new Step.Cut(at, Set.of(node(wiped + 1, nodes))));
    steps.add(new Step.Wipe(wipe, node(wiped, nodes)));
    steps.add(new Step.Cut(wipe, Set.of(node(wiped + 2, nodes))));
    steps.add(new Step.Heal(wipe + REBUILD_MILLIS));
  }
}
