package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.lab.load.BlindWriters;
import io.capstan.jepsen.lab.load.Canary;
import io.capstan.jepsen.lab.load.LosingWrites;
import io.capstan.jepsen.lab.load.LosingWrites.Journal;
import io.capstan.jepsen.lab.load.LosingWrites.Write;
import io.capstan.jepsen.lab.load.SideClients;
import io.capstan.jepsen.lab.load.Sides;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.limits.Limits;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;

/**
 * A lab in which clients on both sides of a five-node partition blindly overwrite a few keys at
 * quorum ONE. Afterwards, each acknowledged value must be the final value, be in a conflict
 * journal, or be counted as evicted from one. Disk loss is not injected, since it would lose the
 * journal too.
 */
public final class JournalLab implements Lab {
  private static final int SMALL_JOURNAL = 40;
  private static final Duration LONGEST = Duration.ofMinutes(2);

  /**
   * The length of each write phase: one before the partition, and one on each side of the fault.
   */
  private static final Duration PHASE = Duration.ofSeconds(2);

  /** The fault injected into one node during the partition. */
  private enum Fault {
    NONE,
    KILLED,
    PAUSED
  }

  /**
   * The configuration of a seed. Seeds cycle through the faults. One in four uses small journals,
   * and two in five disable hinted handoff, so that anti-entropy delivers the other side's writes.
   *
   * @param node the target of the fault
   * @param length the duration of the fault
   */
  private record Plan(
      Sides sides, Journal journal, boolean hints, Fault fault, String node, Duration length) {
    static Plan of(long seed, boolean brief) {
      RandomGenerator random = Randoms.seeded(seed);
      List<Fault> faults = brief ? List.of(Fault.NONE, Fault.PAUSED) : List.of(Fault.values());
      return new Plan(
          Sides.random(random),
          seed % 4 == 0 ? Journal.SMALL : Journal.AMPLE,
          Math.floorMod(seed, 5) >= 2,
          faults.get(Math.floorMod(seed, 3) % faults.size()),
          Sides.NODES.get(random.nextInt(Sides.NODES.size())),
          Duration.ofMillis(1_000 + random.nextInt(3_000)));
    }

    Map<String, String> settings() {
      Map<String, String> settings = new TreeMap<>();
      settings.put("replication", "" + Sides.NODES.size());
      settings.put("eventual-compare-interval", "5s");
      if (!hints) {
        settings.put("eventual-hint-rows-max", "0");
      }
      return settings;
    }

    Map<String, String> described() {
      return Map.of(
          "side_of_two", String.join(" ", sides.two()),
          "journal", word(journal),
          "hints", Boolean.toString(hints),
          "fault", fault == Fault.NONE ? word(fault) : node + " " + word(fault));
    }
  }

  @Override
  public String name() {
    return "journal";
  }

  @Override
  public String description() {
    return "under faults, every overwritten write is in a conflict journal or counted as evicted";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofSeconds(45);
  }

  @Override
  public Seeds defaultSeeds() {
    return Seeds.parse("1..20");
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context)
      throws IOException, InterruptedException {
    Plan plan = Plan.of(seed, brief);
    Set<Write> acknowledged = ConcurrentHashMap.newKeySet();
    try (ProxyNetwork network =
            new ProxyNetwork(Randoms.system(), Ticker.system(), false).withoutCanaries();
        LabCluster cluster =
            new LabCluster(
                context.directory(), name(), Sides.NODES.size(), plan.settings(), network)) {
      Journals journals = new Journals(cluster);
      journals.enable(plan.journal() == Journal.SMALL ? SMALL_JOURNAL : Limits.CONFLICTS_MAX);
      context.progress().accept("starting clients: " + new TreeMap<>(plan.described()));
      long leastServed = write(plan, cluster, network, journals, acknowledged);
      context.progress().accept("%,d writes acknowledged".formatted(acknowledged.size()));
      Canary canary = new Canary(plan.sides(), cluster, network);
      canary.requireCutOff();
      network.heal();
      cluster.nodes().awaitReady();
      var unused = cluster.awaitSameRows(LONGEST);
      canary.requireArrived();
      Set<Write> all = Set.copyOf(acknowledged);
      return outcome(
          plan, all.size(), leastServed, journals.losers(all, BlindWriters.KEYS), context);
    }
  }

  /**
   * Writes before and during the partition. The clients stop before it heals, so that each side's
   * last values are replaced by hinted handoff and anti-entropy rather than by new writes.
   *
   * @return the lower of the two sides' counts of writes acknowledged during the partition
   */
  private static long write(
      Plan plan, LabCluster cluster, ProxyNetwork network, Journals journals, Set<Write> into)
      throws IOException, InterruptedException {
    Sides sides = plan.sides();
    try (var few = new BlindWriters("two", new SideClients(sides.two(), cluster, network), into);
        var many =
            new BlindWriters("three", new SideClients(sides.three(), cluster, network), into)) {
      Await.sleep(PHASE);
      sides.cut(network);
      new Canary(sides, cluster, network).write();
      few.startWindow();
      many.startWindow();
      Await.sleep(PHASE);
      injectFault(plan, cluster, network, journals);
      Await.sleep(PHASE);
      return Math.min(few.served(), many.served());
    }
  }

  private static void injectFault(
      Plan plan, LabCluster cluster, ProxyNetwork network, Journals journals) throws IOException {
    switch (plan.fault()) {
      case NONE -> Await.sleep(plan.length());
      case PAUSED ->
          MissedDeleteFault.PAUSED.inject(
              new MissedDeleteFault.Place(cluster, network, plan.node(), plan.length()));
      case KILLED -> {
        // MissedDeleteFault.KILLED would wait for readiness, but this side may lack a majority.
        ServerProcess node = cluster.nodes().node(plan.node());
        journals.kill(node);
        Await.sleep(plan.length());
        node.start();
        cluster.awaitComplete(plan.node(), LONGEST);
      }
    }
  }

  private static Outcome outcome(
      Plan plan, long acknowledged, long leastServed, LosingWrites losers, LabContext context)
      throws IOException {
    Map<String, String> results = new TreeMap<>(plan.described());
    results.put("least_served_in_partition", Long.toString(leastServed));
    results.put("losers", Long.toString(losers.count()));
    results.put("missing", Integer.toString(losers.missing().size()));
    results.put("evicted", Long.toString(losers.evicted()));
    context
        .progress()
        .accept(
            "%,d writes lost a conflict; %,d are not in any journal; %,d evictions counted"
                .formatted(losers.count(), losers.missing().size(), losers.evicted()));
    LosingWrites.Verdict verdict = losers.verdict(plan.journal());
    if (verdict == LosingWrites.Verdict.LOST) {
      List<String> lines = losers.missing().stream().map(Write::toString).toList();
      var unused = Files.write(context.directory().resolve("missing.txt"), lines);
    }
    boolean accounted = verdict == LosingWrites.Verdict.ACCOUNTED;
    return accounted && leastServed == 0
        ? new Outcome(acknowledged, "one-sided", false, results)
        : new Outcome(acknowledged, word(verdict), accounted, results);
  }

  private static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }
}
