package io.capstan.sim;

import io.capstan.v1.Level;
import io.capstan.v1.Quorum;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A generator of the steps that only regional runs have: travel, cut regions and replica counts.
 */
final class RegionSteps {
  /** The clients beyond those of the plan, each of which makes only one journey. */
  static final int TRAVELERS = 2;

  private static final int TRIPS_PER_CLIENT = 3;

  private RegionSteps() {}

  /** Returns the steps, unsorted. */
  static List<Step> of(SplittableRandom random, Plan plan) {
    List<Step> steps = new ArrayList<>();
    for (int client = 0; client < plan.clients(); client++) {
      steps.add(new Step.Travel(0, client, anyRegion(random)));
      for (int trips = random.nextInt(TRIPS_PER_CLIENT + 1); trips > 0; trips--) {
        steps.add(new Step.Travel(anyTime(random), client, anyRegion(random)));
      }
    }
    for (int cuts = random.nextInt(1, TRAVELERS + 1); cuts > 0; cuts--) {
      long at = random.nextInt(FaultSteps.WELL_MILLIS, Plan.MILLIS * 3 / 4);
      long lasts = random.nextInt(FaultSteps.FAULT_MILLIS_MIN, FaultSteps.FAULT_MILLIS_MAX);
      String region = anyRegion(random);
      steps.add(new Step.Cut(at, Regions.endpointsIn(region)));
      steps.add(new Step.Heal(at + lasts));
      steps.addAll(journey(random, plan, plan.clients() + cuts - 1, region, at, lasts));
    }
    if (plan.moves()) {
      // Two replicas on three nodes leave room for the swaps of a drain.
      steps.add(new Step.SetRegionReplicas(0, anyRegion(random), 2));
      List<Integer> counts = lossless(plan);
      for (int changes = random.nextInt(1, 5); changes > 0; changes--) {
        steps.add(
            new Step.SetRegionReplicas(
                anyTime(random), anyRegion(random), counts.get(random.nextInt(counts.size()))));
      }
    }
    return steps;
  }

  /**
   * Returns the steps of a session that writes in a region during its cut, and then reads
   * elsewhere. Other clients rarely get that far, because their failing requests delay them.
   */
  private static List<Step> journey(
      SplittableRandom random, Plan plan, int client, String region, long at, long lasts) {
    Quorum local = Quorum.QUORUM_LOCAL_MAJORITY;
    int key = random.nextInt(plan.hasCrdts() ? Plan.CRDT_KEYS : plan.keys());
    List<Step> steps = new ArrayList<>();
    steps.add(new Step.Travel(at, client, region));
    steps.add(
        plan.hasCrdts()
            ? new Step.Crdt(at, client, key, Step.Crdt.Action.ADD, Level.LEVEL_SESSION, local, 2)
            : new Step.Write(at, client, key, false, 0, local));
    for (long later : List.of(at + lasts / 4, at + lasts, at + 2 * lasts)) {
      steps.add(new Step.Travel(later, client, anyRegion(random)));
      steps.add(
          plan.hasCrdts()
              ? new Step.Crdt(
                  later, client, key, Step.Crdt.Action.READ, Level.LEVEL_SESSION, local, 0)
              : new Step.Read(later, client, key, Level.LEVEL_SESSION, local));
    }
    return steps;
  }

  /**
   * Returns the replica counts under which no settled row may be lost. A slow run's cut can outlast
   * the wait for a leaving majority, and a region's only disk must not be wiped.
   */
  private static List<Integer> lossless(Plan plan) {
    if (plan.purges()) {
      return List.of(2, 3);
    }
    return plan.mayLoseUnsettled() ? List.of(0, 2, 3) : List.of(0, 1, 2, 3);
  }

  /** Returns a quorum that is usually local, so that many sessions rely on one region. */
  static Quorum anyQuorum(SplittableRandom random, long seed) {
    boolean mixes = seed % 13 < 7;
    return mixes && random.nextBoolean()
        ? Quorum.forNumber(random.nextInt(Quorum.QUORUM_EACH_MAJORITY_VALUE + 1))
        : Quorum.QUORUM_LOCAL_MAJORITY;
  }

  private static String anyRegion(SplittableRandom random) {
    List<String> regions = List.copyOf(Regions.LAYOUT.regions());
    return regions.get(random.nextInt(regions.size()));
  }

  private static long anyTime(SplittableRandom random) {
    return random.nextInt(FaultSteps.WELL_MILLIS, Plan.MILLIS);
  }
}
