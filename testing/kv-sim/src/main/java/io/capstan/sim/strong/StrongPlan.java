package io.capstan.sim.strong;

import io.capstan.sim.strong.model.Index;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * The scenario that a seed generates. Clients work in bursts, and faults begin during them.
 *
 * @param skewMillis the largest error of a node's clock, in either direction
 * @param isUpgraded false if the cluster begins with the format of release 3
 * @param steps the steps in time order
 */
public record StrongPlan(
    long seed,
    int nodes,
    int shards,
    int clients,
    int skewMillis,
    boolean isUpgraded,
    List<Step> steps) {
  private static final int BURSTS = 8;
  private static final int BURST_INTERVAL_MILLIS = 2_500;
  private static final int BURST_MILLIS = 150;
  private static final int CALLS_PER_BURST = 6;
  private static final int FIRST_BURST_MILLIS = 500;

  /** The time by which all faults have ended. */
  static final int MILLIS =
      FIRST_BURST_MILLIS + BURSTS * BURST_INTERVAL_MILLIS + Nemesis.FAULT_MILLIS_MAX;

  /** One action in a plan. Its own seed selects its details, whichever other steps remain. */
  public sealed interface Step {
    long atMillis();
  }

  record Request(long atMillis, int client, Workload kind, long seed) implements Step {}

  record Disruption(long atMillis, Nemesis.Kind kind, long seed) implements Step {}

  record FeedChange(long atMillis, Feeds.Alteration kind, String keyspace) implements Step {}

  record IndexChange(long atMillis, Indexes.Alteration kind, String keyspace, Index index)
      implements Step {}

  public StrongPlan {
    steps = List.copyOf(steps);
  }

  public static StrongPlan of(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    int clients = random.nextInt(3, 8);
    List<Workload> calls =
        new ArrayList<>(someOf(Workload.OF_ROWS.toArray(Workload[]::new), random));
    if (seed % 4 == 1) {
      calls.addAll(Collections.nCopies(calls.size() / 2, Workload.PAYMENT));
    }
    if (seed % 11 == 8 || seed % 11 == 9) {
      calls.addAll(Collections.nCopies(calls.size() / 2, Workload.PARALLEL_INCREMENTS));
    }
    List<Nemesis.Kind> faults = someOf(Nemesis.Kind.FAULTS.toArray(Nemesis.Kind[]::new), random);
    List<Step> steps = new ArrayList<>();
    for (int burst = 0; burst < BURSTS; burst++) {
      int start = FIRST_BURST_MILLIS + burst * BURST_INTERVAL_MILLIS;
      for (int i = 0; i < clients * CALLS_PER_BURST; i++) {
        steps.add(new Request(start, i % clients, oneOf(calls, random), random.nextLong()));
        if (random.nextInt(3) == 0) {
          steps.add(
              new Request(start, i % clients, oneOf(Workload.QUERIES, random), random.nextLong()));
        }
        if (isRegional(seed) && random.nextBoolean()) {
          steps.add(new Request(start, i % clients, Workload.STRONG_GET, random.nextLong()));
        }
      }
      for (int i = random.nextInt(4); i > 0; i--) {
        steps.add(disruption(start, faults, random));
      }
      for (int i = isResized(seed) ? 2 : random.nextInt(3); i > 0; i--) {
        steps.add(
            disruption(
                start, isResized(seed) ? Nemesis.Kind.RESIZING : Nemesis.Kind.CHANGES, random));
      }
      for (int i = random.nextInt(3); i > 0; i--) {
        steps.add(
            indexChange(
                start + random.nextInt(BURST_MILLIS),
                oneOf(List.of(Indexes.Alteration.values()), random),
                random));
      }
    }
    for (int i = random.nextInt(6); i > 0; i--) {
      steps.add(indexChange(0, Indexes.Alteration.CREATE, random));
    }
    if (seed % 4 != 0) {
      steps.addAll(feedChanges(steps, random));
    }
    steps.sort(Comparator.comparingLong(Step::atMillis));
    return new StrongPlan(
        seed,
        random.nextInt(3, 6),
        isResized(seed) ? 1 : random.nextInt(1, 5),
        clients,
        oneOf(List.of(20, 200, 3_000), random),
        isResized(seed) || random.nextInt(8) > 0,
        steps);
  }

  /**
   * Returns changes to the feeds. After the start, each closely follows an operator's other change.
   */
  private static List<Step> feedChanges(List<Step> others, RandomGenerator random) {
    List<Step> changes = new ArrayList<>();
    boolean isSteady = random.nextBoolean();
    if (isSteady || random.nextBoolean()) {
      Keys.KEYSPACES.forEach(name -> changes.add(new FeedChange(0, Feeds.Alteration.ON, name)));
    }
    for (Step step : others) {
      if (step instanceof Disruption other && !Nemesis.Kind.FAULTS.contains(other.kind())) {
        changes.add(
            new FeedChange(
                other.atMillis() + random.nextInt(random.nextBoolean() ? 20 : BURST_MILLIS),
                isSteady ? Feeds.Alteration.ON : oneOf(List.of(Feeds.Alteration.values()), random),
                oneOf(Keys.KEYSPACES, random)));
      }
    }
    return changes;
  }

  private static Step indexChange(long atMillis, Indexes.Alteration kind, RandomGenerator random) {
    return new IndexChange(
        atMillis, kind, oneOf(Keys.KEYSPACES, random), oneOf(List.of(Index.values()), random));
  }

  private static Step disruption(
      int burstMillis, List<Nemesis.Kind> kinds, RandomGenerator random) {
    return new Disruption(
        burstMillis + random.nextLong(BURST_MILLIS), oneOf(kinds, random), random.nextLong());
  }

  /**
   * Draws with replacement, so that each run omits some kinds and has much of others (swarm
   * testing).
   */
  public static <T> List<T> someOf(T[] kinds, RandomGenerator random) {
    return random
        .ints(random.nextInt(4, 2 * kinds.length), 0, kinds.length)
        .mapToObj(i -> kinds[i])
        .toList();
  }

  public static <T> T oneOf(List<T> choices, RandomGenerator random) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Returns true if each node is a region, so that clients send STRONG reads to followers. */
  boolean hasRegions() {
    return isUpgraded && isRegional(seed);
  }

  /** Returns true if the cluster goes from one shard to four, and then to two. */
  private static boolean isResized(long seed) {
    return seed % 7 < 2;
  }

  private static boolean isRegional(long seed) {
    return seed % 5 >= 3;
  }

  /** Returns the share of calls whose rows have a TTL. */
  int expiringPercent() {
    return seed % 3 == 0 ? 80 : 10;
  }

  public StrongPlan with(List<Step> others) {
    return new StrongPlan(seed, nodes, shards, clients, skewMillis, isUpgraded, others);
  }
}
