package io.capstan.sim;

import static io.capstan.sim.FaultSteps.FAULT_MILLIS_MAX;
import static io.capstan.sim.FaultSteps.FAULT_MILLIS_MIN;
import static io.capstan.sim.FaultSteps.WELL_MILLIS;

import io.capstan.v1.Level;
import io.capstan.v1.Quorum;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;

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

  /** Within this time all requests and faults begin. */
  static final int MILLIS = 8_000;

  private static final int NODES_MIN = 3;
  private static final int PURGES_EVERY = 4;
  private static final int MOVES_EVERY = 3;
  private static final int MOVES_MAX = 3;
  private static final int SLOWER = 8;
  private static final int NODES_MAX = 7;
  private static final int OPERATIONS = 200;
  private static final int TTL_MILLIS_MIN = 100;
  private static final int TTL_MILLIS_MAX = 5_000;
  private static final int SYNC_MILLIS = 1_000;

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
    steps.addAll(FaultSteps.of(random, nodes));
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

  /** More often in slow runs: there moves end while clients and faults still go on. */
  private static boolean moves(long seed) {
    return seed % MOVES_EVERY == 0 || seed % (2 * PURGES_EVERY) == 0;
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

  /** Nodes give their slices away, and most get some back, whether or not they were done. */
  private static void addMoves(SplittableRandom random, int nodes, List<Step> steps) {
    int moves = random.nextInt(1, MOVES_MAX + 1);
    for (int i = 0; i < moves; i++) {
      String node = node(random.nextInt(nodes));
      long at = random.nextInt(WELL_MILLIS, MILLIS);
      steps.add(new Step.Drain(at, node));
      if (random.nextInt(4) > 0) {
        steps.add(new Step.Add(at + random.nextInt(FAULT_MILLIS_MIN, FAULT_MILLIS_MAX), node));
      }
    }
  }

  /** The id of a node, by its number from 0. */
  static String node(int number) {
    return "n" + (1 + number);
  }
}
