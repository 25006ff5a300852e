package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.lab.load.DeletingClients;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * A lab in which clients delete, rewrite and read a few hundred keys while tombstone GC runs and
 * each {@link MissedDeleteFault} makes a node miss deletes. No deleted row may be resurrected, no
 * acknowledged write may be lost, and all tombstones must eventually be collected. Finally, a node
 * restarts from a copy of its data taken before the first delete, which must not resurrect any row
 * either.
 */
public final class DeletesLab implements Lab {
  private static final List<MissedDeleteFault> FAULTS = List.of(MissedDeleteFault.values());
  private static final String FIRST_COPY = "first";
  private static final Duration CONVERGED_WITHIN = Duration.ofMinutes(5);
  private static final Duration PURGED_WITHIN = Duration.ofMinutes(5);

  @Override
  public String name() {
    return "deletes";
  }

  @Override
  public String description() {
    return "deleted EVENTUAL rows stay deleted and tombstones are collected, under faults";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(3);
  }

  @Override
  public Seeds defaultSeeds() {
    return Seeds.parse("1..20");
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context)
      throws IOException, InterruptedException {
    RandomGenerator random = Randoms.seeded(seed);
    EventLog log = new EventLog(new ArrayList<>(), context);
    try (ProxyNetwork network = new ProxyNetwork(Randoms.system(), Ticker.system(), false);
        LabCluster cluster =
            new LabCluster(context.directory(), name(), 3, Tombstones.PURGED_SOON, network)) {
      DeletingClients clients = new DeletingClients(cluster.client(), seed);
      clients.fill();
      MissedDeleteFault.Place restored =
          new MissedDeleteFault.Place(
              cluster, network, "n" + (1 + random.nextInt(3)), Duration.ZERO);
      restored.keepCopy(FIRST_COPY);
      clients.start();
      try {
        // each fault once, in an order chosen by the seed
        List<MissedDeleteFault> left = new ArrayList<>(FAULTS);
        for (int i = 0; i < (brief ? 1 : FAULTS.size()); i++) {
          MissedDeleteFault fault = left.remove(random.nextInt(left.size()));
          String node = "n" + (1 + random.nextInt(3));
          Duration length = Duration.ofMillis(1_000 + random.nextInt(brief ? 3_000 : 15_000));
          injectFault(
              new MissedDeleteFault.Place(cluster, network, node, length), fault, clients, log);
          // The pause is sometimes long enough for tombstone GC.
          Await.sleep(Duration.ofMillis(random.nextInt(brief ? 3_000 : 20_000)));
        }
      } finally {
        clients.stop();
      }
      return judge(restored, clients, log);
    }
  }

  private static void injectFault(
      MissedDeleteFault.Place place, MissedDeleteFault fault, DeletingClients clients, EventLog log)
      throws IOException {
    log.add(clients, "%s: %s, %d ms".formatted(place.node(), fault, place.length().toMillis()));
    fault.inject(place);
    log.add(clients, place.node() + " has recovered");
  }

  /**
   * Verifies all keys once the replicas have converged, waits for tombstone GC, then restarts a
   * node from its old copy and verifies all keys again.
   */
  private static Outcome judge(
      MissedDeleteFault.Place restored, DeletingClients clients, EventLog log) throws IOException {
    LabCluster cluster = restored.cluster();
    String restoredNode = restored.node();
    log.add(clients, "the clients have stopped");
    readAllAfterConvergence(cluster, clients);
    log.add(clients, "all replicas have converged");

    Tombstones tombstones = new Tombstones(cluster);
    long begun = Ticker.system().nanos();
    boolean purged = tombstones.awaitGone(PURGED_WITHIN);
    double seconds = (Ticker.system().nanos() - begun) / 1e9;
    long rows = tombstones.purged();
    log.add(clients, "%d tombstones remain".formatted(tombstones.remaining()));

    cluster.nodes().node(restoredNode).kill();
    restored.putCopyBack(FIRST_COPY);
    var unused = cluster.start(restoredNode);
    readAllAfterConvergence(cluster, clients);
    log.add(clients, restoredNode + " restarted from an old copy of its data");
    Map<String, String> results = new TreeMap<>();
    results.put("purged_rows", Long.toString(rows));
    results.put("purged_after_seconds", String.format(Locale.ROOT, "%.1f", seconds));
    results.put("deleted_keys_in_old_copy", Long.toString(clients.deletedKeys()));
    return outcome(clients, purged && rows > 0 && clients.deletedKeys() > 0, log, results);
  }

  private static void readAllAfterConvergence(LabCluster cluster, DeletingClients clients) {
    var unused = cluster.awaitSameRows(CONVERGED_WITHIN);
    clients.readAll();
  }

  private static Outcome outcome(
      DeletingClients clients, boolean purged, EventLog log, Map<String, String> results)
      throws IOException {
    Collection<String> faults = clients.anomalies();
    if (!faults.isEmpty()) {
      log.write(faults, clients.keyHistories());
    }
    results.put("faults", Integer.toString(faults.size()));
    results.put("first_fault", faults.stream().findFirst().orElse(""));
    String verdict = !faults.isEmpty() ? "wrong" : purged ? "whole" : "unpurged";
    return new Outcome(clients.acknowledged(), verdict, verdict.equals("whole"), results);
  }

  /** The event log of a run, for diagnosing failures. */
  private record EventLog(List<String> events, LabContext context) {
    void add(DeletingClients clients, String event) {
      String line = String.format(Locale.ROOT, "%.3f s: %s", clients.elapsedSeconds(), event);
      events.add(line);
      context.progress().accept(line);
    }

    void write(Collection<String> faults, String histories) throws IOException {
      List<String> lines = new ArrayList<>(events);
      lines.addAll(faults);
      lines.add(histories);
      var unused = Files.write(context.directory().resolve("course.txt"), lines);
    }
  }
}
