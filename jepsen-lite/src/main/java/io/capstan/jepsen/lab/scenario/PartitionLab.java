package io.capstan.jepsen.lab.scenario;

import io.capstan.client.bench.Workload;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.lab.load.BulkLoader;
import io.capstan.jepsen.lab.load.Canary;
import io.capstan.jepsen.lab.load.SideLoad;
import io.capstan.jepsen.lab.load.Sides;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.jepsen.run.FaultsJar;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A lab that partitions five nodes, each with a full replica of an EVENTUAL keyspace, into two and
 * three. Both sides must serve requests at quorum ONE, and all replicas must converge after the
 * partition heals. Seeds cycle through the repair mechanisms; brief runs skip the one that restarts
 * a node.
 */
public final class PartitionLab implements Lab {
  private static final int VALUE_BYTES = 200;
  private static final int IN_FLIGHT = 64;
  private static final Duration LONGEST = Duration.ofMinutes(5);
  private static final Duration BRIEF_CONVERGENCE_MAX = Duration.ofSeconds(35);

  /** The grace period after the start of the partition, after which both sides must serve. */
  private static final Duration SERVED_AFTER = Duration.ofSeconds(2);

  private static final double SERVED_MIN = 0.999;

  /** The mechanism that delivers the writes that a side has missed. */
  private enum Repair {
    /** Hinted handoff. Anti-entropy is disabled if the server fault-injection jar is available. */
    HINTS,
    /** Anti-entropy, with hinted handoff disabled. */
    COMPARISONS,
    /** A rebuild: one node also loses its rows during the partition. */
    REBUILD;

    Map<String, String> settings(boolean brief) {
      Map<String, String> settings = new TreeMap<>(Map.of("replication", "" + Sides.NODES.size()));
      if (this == COMPARISONS) {
        settings.put("eventual-hint-rows-max", "0");
      }
      if (this != HINTS) {
        settings.put("eventual-compare-interval", brief ? "10s" : "30s");
      }
      return settings;
    }
  }

  private static final List<Repair> WITHOUT_RESTART = List.of(Repair.HINTS, Repair.COMPARISONS);

  @Override
  public String name() {
    return "partition";
  }

  @Override
  public String description() {
    return "both sides of a partition serve at quorum ONE, and converge soon after it heals";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(2);
  }

  @Override
  public Seeds defaultSeeds() {
    return Seeds.parse("1..20");
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context)
      throws IOException, InterruptedException {
    List<Repair> repairs = brief ? WITHOUT_RESTART : List.of(Repair.values());
    Repair repair = repairs.get((int) (seed % repairs.size()));
    Sides nodes = Sides.random(Randoms.seeded(seed));
    int rows = brief ? 1_000 : 5_000;
    Map<String, String> results = new TreeMap<>(Map.of("repair", word(repair)));
    try (ProxyNetwork network =
            new ProxyNetwork(Randoms.system(), Ticker.system(), false).withoutCanaries();
        LabCluster cluster = start(context, repair, brief, network, results)) {
      fill(cluster, rows);
      context.progress().accept("%,d rows written".formatted(rows));
      List<SideLoad> sides = cut(cluster, network, nodes, rows, brief);
      sides.forEach(side -> side.report(results, context));
      Canary canary = new Canary(nodes, cluster, network);
      canary.requireCutOff();
      Duration limit = brief ? BRIEF_CONVERGENCE_MAX : LONGEST;
      Duration same = heal(cluster, network, repair, nodes.three().get(0), limit);
      canary.requireArrived();
      String seconds = String.format(Locale.ROOT, "%.1f", same.toMillis() / 1e3);
      results.put("same_after_seconds", seconds);
      context
          .progress()
          .accept(
              "all replicas converged %s s after the partition healed (repair: %s)"
                  .formatted(seconds, word(repair)));
      long requests = sides.stream().mapToLong(SideLoad::requests).sum();
      boolean served = sides.stream().allMatch(side -> side.lowestSuccessRatio() >= SERVED_MIN);
      return new Outcome(requests, served ? "served" : "interrupted", served, results);
    }
  }

  private LabCluster start(
      LabContext context,
      Repair repair,
      boolean brief,
      ProxyNetwork network,
      Map<String, String> results) {
    ServerJvm jvm = ServerJvm.ofThisProcess();
    Map<String, String> settings = repair.settings(brief);
    Optional<Path> faults = FaultsJar.find(jvm.classPath());
    if (repair == Repair.HINTS && faults.isPresent()) {
      jvm = jvm.with(faults.get());
      settings.put("faults", "no-comparisons");
    }
    results.put("comparisons", settings.containsKey("faults") ? "off" : "on");
    return new LabCluster(context.directory(), name(), Sides.NODES.size(), jvm, settings, network);
  }

  /** Partitions two nodes from the other three and returns the load results of both sides. */
  private static List<SideLoad> cut(
      LabCluster cluster, ProxyNetwork network, Sides nodes, int rows, boolean brief)
      throws InterruptedException {
    Duration length = Duration.ofSeconds(brief ? 6 : 30);
    int perSecond = brief ? 25 : 50;
    try (SideLoad few = new SideLoad("two", nodes.two(), cluster, network, rows, perSecond);
        SideLoad many = new SideLoad("three", nodes.three(), cluster, network, rows, perSecond)) {
      Await.sleep(length.dividedBy(3)); // JIT warm-up
      nodes.cut(network);
      Await.sleep(SERVED_AFTER);
      few.startWindow();
      many.startWindow();
      new Canary(nodes, cluster, network).write();
      Await.sleep(length);
      return List.of(few, many);
    }
  }

  /** Heals the partition and returns the time until all nodes have the same rows. */
  private static Duration heal(
      LabCluster cluster, ProxyNetwork network, Repair repair, String wipedNode, Duration limit)
      throws IOException {
    if (repair == Repair.REBUILD) {
      cluster.nodes().node(wipedNode).kill();
      cluster.loseRows(wipedNode);
    }
    network.heal();
    long healed = Ticker.system().nanos();
    if (repair == Repair.REBUILD) {
      cluster.nodes().node(wipedNode).start();
      cluster.awaitComplete(wipedNode, limit);
    }
    var unused = cluster.awaitSameRows(limit);
    return Duration.ofNanos(Ticker.system().nanos() - healed);
  }

  private static void fill(LabCluster cluster, int rows) throws InterruptedException {
    Workload workload =
        new Workload(cluster.client().keyspaceAsync("eventual"), rows, 100, VALUE_BYTES);
    new BulkLoader(IN_FLIGHT, LONGEST).writeOnce(workload::fillNext);
  }

  private static String word(Repair repair) {
    return repair.name().toLowerCase(Locale.ROOT);
  }
}
