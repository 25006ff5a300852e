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
import java.util.function.Supplier;

/**
 * The scenario that a seed generates: the numbers of nodes and clients, the client operations, and
 * the faults.
 *
 * @param syncMillis the maximum delay until a row is durable, or 0 to sync before acknowledging a
 *     write
 * @param steps the steps in time order
 * @param lastsMillis the time of the last step, by which all faults have ended
 */
record Plan(
    long seed,
    int nodes,
    int clients,
    int keys,
    int syncMillis,
    List<Step> steps,
    long lastsMillis,
    boolean hasRegions) {
  static final int KEYS_MAX = 24;

  /** The period in which all requests and faults start. */
  static final int MILLIS = 8_000;

  private static final int NODES_MIN = 3;
  private static final int PURGES_EVERY = 4;
  private static final int MOVES_EVERY = 3;
  private static final int RELEASE_2_FORMAT_EVERY = 7;
  private static final int MOVES_MAX = 3;
  private static final int CRDTS_EVERY = 5;
  private static final int TAGS_PERIOD = 11;
  static final int CRDT_KEYS = 6;
  private static final int EXCURSIONS_EVERY = 4;
  private static final long EXCURSION_MILLIS = 3_600_000;
  private static final int SLOWER = 8;
  private static final int NODES_MAX = 7;
  private static final int OPERATIONS = 200;
  private static final int TTL_MILLIS_MIN = 100;
  private static final int TTL_MILLIS_MAX = 5_000;
  private static final int SYNC_MILLIS = 1_000;
  private static final int SYNC_TIME_MILLIS_MAX = 80;
  private static final int WRITERS_MAX = 4;

  Plan {
    steps = List.copyOf(steps);
  }

  static Plan of(long seed) {
    return of(seed, false);
  }

  static Plan of(long seed, boolean hasRegions) {
    SplittableRandom random = new SplittableRandom(seed);
    // Favor the minimum size, at which every node holds every key and each fault affects all keys.
    int nodes = random.nextInt(2) == 0 ? NODES_MIN : random.nextInt(NODES_MIN, NODES_MAX + 1);
    if (hasRegions) {
      nodes = Regions.LAYOUT.nodeCount();
    } else if (moves(seed)) {
      nodes = Math.max(nodes, NODES_MIN + 1); // a slice needs a node to move to
    }
    int clients = random.nextInt(2, 9);
    int keys = random.nextInt(2, KEYS_MAX + 1);
    int syncMillis = random.nextInt(4) == 0 ? SYNC_MILLIS : 0;
    boolean hasty = random.nextInt(3) == 0;
    Supplier<Quorum> usual =
        () ->
            hasRegions ? RegionSteps.anyQuorum(random, seed) : Quorum.forNumber(random.nextInt(4));
    // In a hasty run, most requests wait for only one replica.
    Supplier<Quorum> quorums =
        () -> hasty && random.nextInt(4) > 0 ? Quorum.QUORUM_ONE : usual.get();
    List<Step> steps = new ArrayList<>();
    for (int i = 0; i < OPERATIONS; i++) {
      steps.add(operation(random, clients, keys, quorums));
    }
    steps.addAll(FaultSteps.of(random, nodes));
    if (moves(seed)) {
      addMoves(random, nodes, steps);
    }
    steps.add(new Step.HandOver(random.nextInt(MILLIS), random.nextInt(clients)));
    if (hasCrdts(seed)) {
      // Keep a few plain operations, so that sessions span two keyspaces.
      steps.subList(0, OPERATIONS * 3 / 4).clear();
      for (int i = 0; i < OPERATIONS; i++) {
        steps.add(crdtOperation(random, clients, quorums));
      }
    }
    if (random.nextInt(EXCURSIONS_EVERY) == 0) {
      addExcursion(random, clients, steps);
    }
    if (random.nextBoolean()) {
      for (int i = 0; i < nodes; i++) {
        steps.add(new Step.SlowDisk(0, node(i), random.nextInt(1, SYNC_TIME_MILLIS_MAX)));
      }
    }
    if (hasRegions) {
      steps.addAll(
          0,
          RegionSteps.of(random, new Plan(seed, nodes, clients, keys, syncMillis, steps, 0, true)));
      clients += RegionSteps.TRAVELERS;
    }
    steps.sort(Comparator.comparingLong(Step::atMillis));
    long last = steps.get(steps.size() - 1).atMillis();
    return new Plan(seed, nodes, clients, keys, syncMillis, steps, last, hasRegions);
  }

  /** Returns true if tombstone GC runs. GC takes a while, so such plans run more slowly. */
  boolean purges() {
    return seed % PURGES_EVERY == 0;
  }

  /** Returns true if slices move between nodes during the run. */
  boolean moves() {
    return moves(seed);
  }

  /**
   * Enables moves more often in slow runs, where they complete while clients and faults are still
   * active.
   */
  private static boolean moves(long seed) {
    return seed % MOVES_EVERY == 0 || seed % (2 * PURGES_EVERY) == 0;
  }

  /** Returns the number of partitions that write the rows of each node. */
  int writers() {
    return 1 + Math.floorMod(seed / PURGES_EVERY, WRITERS_MAX);
  }

  /** Returns the factor by which the time between steps is stretched. */
  int slower() {
    return purges() ? SLOWER : hasRegions ? 2 : 1;
  }

  Plan with(List<Step> others) {
    return new Plan(seed, nodes, clients, keys, syncMillis, others, lastsMillis, hasRegions);
  }

  private static Step operation(
      SplittableRandom random, int clients, int keys, Supplier<Quorum> quorums) {
    long at = random.nextInt(MILLIS);
    int client = random.nextInt(clients);
    // Half of the requests use the client's own key, so that it reads its own writes.
    int key = random.nextInt(2) == 0 ? client % keys : random.nextInt(keys);
    Quorum quorum = quorums.get();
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

  private static Step crdtOperation(
      SplittableRandom random, int clients, Supplier<Quorum> quorums) {
    Step.Crdt.Action action =
        switch (random.nextInt(10)) {
          case 0, 1, 2, 3 -> Step.Crdt.Action.READ;
          case 4 -> Step.Crdt.Action.REMOVE;
          default -> Step.Crdt.Action.ADD;
        };
    Quorum quorum = quorums.get();
    Level level = random.nextBoolean() ? Level.LEVEL_SESSION : Level.LEVEL_EVENTUAL;
    return new Step.Crdt(
        random.nextInt(MILLIS),
        random.nextInt(clients),
        random.nextInt(CRDT_KEYS),
        action,
        level,
        quorum,
        random.nextInt(1_000));
  }

  /** Sets a client's clock an hour off for a while, and gives a client a cookie from the future. */
  private static void addExcursion(SplittableRandom random, int clients, List<Step> steps) {
    int client = random.nextInt(clients);
    long at = random.nextInt(MILLIS / 2);
    steps.add(
        new Step.SetClientClock(
            at, client, random.nextInt(4) == 0 ? -EXCURSION_MILLIS : EXCURSION_MILLIS));
    steps.add(
        new Step.SetClientClock(
            at + random.nextInt(FAULT_MILLIS_MIN, FAULT_MILLIS_MAX), client, 0));
    steps.add(new Step.FutureCookie(random.nextInt(MILLIS), random.nextInt(clients)));
  }

  /** Drains some nodes and adds most of them back, whether or not the drain has finished. */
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

  /** Returns the id of the node with the given zero-based number. */
  static String node(int number) {
    return "n" + (1 + number);
  }

  /** Returns false if the cluster can still be downgraded to release 2. */
  boolean isUpgraded() {
    return seed % RELEASE_2_FORMAT_EVERY != 0 || hasCrdts() || hasRegions;
  }

  /** Returns true if the keyspaces have hash tags, as in about a third of the runs. */
  boolean hasTags() {
    return isUpgraded() && seed % TAGS_PERIOD >= TAGS_PERIOD * 2 / 3;
  }

  /** Returns true if most operations are on CRDTs, in a second keyspace. */
  boolean hasCrdts() {
    return hasCrdts(seed);
  }

  /** Enables CRDTs more often in runs with tombstone GC, where they are folded. */
  private static boolean hasCrdts(long seed) {
    return seed % CRDTS_EVERY == 0 || seed % (3 * PURGES_EVERY) == PURGES_EVERY;
  }

  /** Returns true if the first client uses CRDTs as release 2 does, through part rows. */
  boolean hasRelease2Client() {
    return seed % RELEASE_2_FORMAT_EVERY <= 1;
  }

  /** Returns true if an update that only one replica has stored may be lost. */
  boolean mayLoseUnsettled() {
    return (moves() && purges()) || steps.stream().anyMatch(Step.Wipe.class::isInstance);
  }
}
