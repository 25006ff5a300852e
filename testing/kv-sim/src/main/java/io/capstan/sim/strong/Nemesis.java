package io.capstan.sim.strong;

import io.capstan.sim.environment.Events;
import io.capstan.sim.environment.Network;
import io.capstan.sim.strong.cluster.Host;
import io.capstan.sim.strong.cluster.MetadataLog;
import io.capstan.sim.strong.cluster.ReplicatedLog;
import io.capstan.sim.strong.cluster.StrongCluster;
import io.capstan.sim.strong.model.Count;
import io.capstan.sim.strong.model.Verdict;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/** The injection of faults, each of which ends automatically, and of an operator's changes. */
public final class Nemesis {
  static final int FAULT_MILLIS_MAX = 4_000;
  private static final int CHURN_ELECTIONS = 6;

  public enum Kind {
    CRASH,
    CRASH_ALL,
    PAUSE,
    PARTITION,
    LOSSY_NETWORK,
    CONGESTION,
    DEPOSE_LEADER,
    LEADER_CHURN,
    STARVE_FOLLOWER,
    SLOW_APPLY,
    CLOCK_JUMP,
    SPLIT,
    MERGE,
    CANCEL_MIGRATION,
    FINISH_UPGRADE,
    RESIZE;

    static final List<Kind> FAULTS = List.copyOf(EnumSet.range(CRASH, CLOCK_JUMP));
    static final List<Kind> CHANGES =
        List.of(SPLIT, SPLIT, SPLIT, MERGE, MERGE, CANCEL_MIGRATION, FINISH_UPGRADE);
    static final List<Kind> RESIZING = List.of(RESIZE);
  }

  private final int skewMillis;
  private final int clients;
  private final StrongCluster cluster;
  private final Events events;
  private final Verdict verdict;
  private boolean hadFourShards;

  /** Creates a nemesis whose partitions also divide the clients c0, c1 and so on. */
  public Nemesis(
      int skewMillis, int clients, StrongCluster cluster, Events events, Verdict verdict) {
    this.skewMillis = skewMillis;
    this.clients = clients;
    this.cluster = cluster;
    this.events = events;
    this.verdict = verdict;
  }

  public void inject(Kind kind, RandomGenerator random) {
    ReplicatedLog log = StrongPlan.oneOf(cluster.logs(), random);
    Host host = random.nextInt(4) > 0 ? log.leader() : StrongPlan.oneOf(cluster.hosts(), random);
    inject(kind, log, host, random);
  }

  /** Injects a fault that is aimed at a node. */
  public void inject(Kind kind, Host host, RandomGenerator random) {
    inject(kind, StrongPlan.oneOf(cluster.logs(), random), host, random);
  }

  /** Returns the random duration of a fault. */
  public static Duration duration(RandomGenerator random) {
    return Duration.ofMillis(random.nextInt(10, random.nextBoolean() ? 500 : FAULT_MILLIS_MAX));
  }

  private void inject(Kind kind, ReplicatedLog log, Host host, RandomGenerator random) {
    Duration time = duration(random);
    if (Kind.FAULTS.contains(kind)) {
      verdict.count(Count.FAULTS);
      verdict.count(Count.FAULTS_IN_BUILDS, cluster.isBuildingIndex() ? 1 : 0);
      verdict.trace(() ->
          "fault %s for %d ms, aimed at %s or %s".formatted(kind, time.toMillis(), host.id(), log));
    }
    switch (kind) {
      case CRASH -> crash(host, time);
      case CRASH_ALL ->
          cluster.hosts().forEach(each -> crash(each, time.dividedBy(random.nextInt(2, 8))));
      case PAUSE -> host.pause(time);
      case PARTITION -> partition(host, time, random);
      case LOSSY_NETWORK -> {
        cluster.network().disturb(random.nextInt(100), random.nextInt(400));
        events.after(time.toNanos(), () -> cluster.network().disturb(0, Network.TWICE_USUAL));
      }
      case DEPOSE_LEADER -> log.depose(time);
      case LEADER_CHURN ->
          random
              .longs(CHURN_ELECTIONS, 0, time.toNanos())
              .forEach(delay -> events.after(delay, () -> log.depose(Duration.ofMillis(1))));
      case CONGESTION -> {
        cluster.network().congest(host.id());
        events.after(time.toNanos(), () -> cluster.network().congest(""));
      }
      case STARVE_FOLLOWER -> log.starveFollower(time);
      case SLOW_APPLY -> {
        host.delayApplying(Duration.ofMillis(random.nextInt(1, 100)));
        events.after(time.toNanos(), () -> host.delayApplying(Duration.ZERO));
      }
      case CLOCK_JUMP -> skewClock(host, random);
      case SPLIT -> cluster.metadata().split(random);
      case MERGE -> cluster.metadata().merge(random);
      case CANCEL_MIGRATION -> cluster.metadata().cancelMigration();
      case FINISH_UPGRADE -> cluster.metadata().finishUpgrade();
      case RESIZE -> resize(random);
    }
  }

  /** Takes the next step from one shard to four, and then to two, unless a migration is running. */
  private void resize(RandomGenerator random) {
    MetadataLog metadata = cluster.metadata();
    if (metadata.state().migrations().isEmpty()) {
      int shards = metadata.inSliceOrder().size();
      hadFourShards |= shards == 4;
      if (!hadFourShards) {
        metadata.split(random);
      } else if (shards > 2) {
        verdict.count(Count.RESIZES_TO_FOUR_AND_TWO, shards == 3 ? 1 : 0);
        metadata.merge(random);
      }
    }
  }

  /** Sets a clock wrong. Unlike the other faults, this lasts. */
  public void skewClock(Host host, RandomGenerator random) {
    host.clock().set(random.nextInt(-skewMillis, skewMillis + 1));
  }

  private void crash(Host host, Duration downtime) {
    if (host.kill()) {
      verdict.count(Count.CRASHES);
      events.after(downtime.toNanos(), host::start);
    }
  }

  private void partition(Host host, Duration time, RandomGenerator random) {
    Set<String> side =
        new TreeSet<>(List.of(host.id(), StrongPlan.oneOf(cluster.hosts(), random).id()));
    IntStream.range(0, clients)
        .filter(client -> random.nextInt(3) == 0)
        .mapToObj(Application::name)
        .forEach(side::add);
    verdict.trace(() -> "partition of " + side);
    cluster.network().cut(side);
    events.after(time.toNanos(), () -> cluster.network().cut(Set.of()));
  }
}
