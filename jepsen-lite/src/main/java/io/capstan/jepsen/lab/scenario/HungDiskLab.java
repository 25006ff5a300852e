package io.capstan.jepsen.lab.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.RequestOptions;
import io.capstan.jepsen.checker.liveness.Liveness;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.cluster.SyncDelay;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.load.SteadyLoad;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A lab that hangs the leader's disk for ten minutes under STRONG and EVENTUAL writes. Writes must
 * resume within the liveness bound, the healthy nodes' heaps must stay flat, and the node must
 * catch up without a restart once its disk works again.
 */
public final class HungDiskLab implements LivenessLab {
  private static final int KEYS = 10_000;
  private static final int VALUE_BYTES = 100;

  /** The growth allowed after the first sample, for bounded caches that are still filling. */
  private static final long HEAP_GROWTH_MIB_MAX = 32;

  private final Ticker ticker = Ticker.system();

  @Override
  public String name() {
    return "hung-disk";
  }

  @Override
  public String description() {
    return "writes resume and heaps stay flat while the leader's disk hangs";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(11);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context)
      throws IOException, InterruptedException {
    ServerJvm jvm = SyncDelay.install(ServerJvm.ofThisProcess(), context.directory());
    try (LabCluster cluster =
        new LabCluster(context.directory(), name(), jvm, Map.of()).watchedBy(context)) {
      return new Run(cluster, new LabReport(context), brief).run();
    }
  }

  /** One seed's cluster and measurements. */
  private final class Run {
    private final LabCluster cluster;
    private final LabReport report;
    private final boolean brief;
    private final List<String> problems = new ArrayList<>();

    /**
     * The longest time from sending a write to its success, by keyspace; the maximum if one failed.
     */
    private final Map<String, Long> longestNanos = new ConcurrentHashMap<>();

    Run(LabCluster cluster, LabReport report, boolean brief) {
      this.cluster = cluster;
      this.report = report;
      this.brief = brief;
    }

    Outcome run() throws IOException, InterruptedException {
      int rate = report.setting("KV_HUNG_DISK_RATE", brief ? 50 : 200);
      report.liveness().phase("warm-up");
      SteadyLoad load = new SteadyLoad(report.liveness().tracking(this::put), 2.0 * rate, ticker);
      try (load) {
        Await.sleep(Duration.ofSeconds(brief ? 5 : 15));
        hang(
            cluster
                .client()
                .admin()
                .nodeStatus("n1")
                .toCompletableFuture()
                .join()
                .getShards(0)
                .getLeader());
      }
      load.currentWindow().awaitResponses(Liveness.BOUND);
      report.time("equal_digests", cluster::awaitEqual);
      if (load.failures() > 0) {
        if (problems.isEmpty()) {
          report.liveness().markAsSoleObjection();
        }
        problems.add(load.failures() + " writes failed");
      }
      return report.outcome(load.currentWindow().served(), problems);
    }

    /** Sends a write whose deadline is the liveness bound, so that a longer outage fails it. */
    private CompletionStage<?> put(long number) {
      String keyspace = number % 2 == 0 ? "strong" : "eventual";
      long sent = ticker.nanos();
      return cluster
          .client()
          .keyspaceAsync(keyspace)
          .with(RequestOptions.DEFAULT.withDeadline(Liveness.BOUND))
          .put(("k" + number / 2 % KEYS).getBytes(UTF_8), new byte[VALUE_BYTES])
          .whenComplete((answer, failure) ->
              longestNanos.merge(
                  keyspace, failure == null ? ticker.nanos() - sent : Long.MAX_VALUE, Math::max));
    }

    private void hang(String leader) throws IOException, InterruptedException {
      SyncDelay disk = SyncDelay.of(cluster.nodes().node(leader).plan()).orElseThrow();
      report.put("hung_node", leader);
      report.liveness().phase("hang");
      longestNanos.clear();
      disk.set(SyncDelay.FOREVER);
      watch(cluster.nodes().othersThan(leader));
      if (!disk.wasHit()) {
        problems.add("no sync was delayed");
      }
      report.liveness().phase("recovery");
      disk.clear();
      report.time("ready_again", () -> cluster.nodes().awaitReady(leader));
    }

    private void watch(List<ServerProcess> healthy) throws IOException, InterruptedException {
      Duration interval = Duration.ofSeconds(brief ? 15 : 60);
      Map<String, Long> first = new TreeMap<>();
      for (int sample = 1; sample <= (brief ? 2 : 10); sample++) {
        Await.sleep(interval);
        if (sample == 1) {
          longestNanos.forEach(this::reportResumption);
        }
        Map<String, Long> heaps = new TreeMap<>();
        for (ServerProcess node : healthy) {
          heaps.put(node.id(), cluster.liveHeapBytes(node) >> 20);
        }
        report.put("live_heap_mib_at_%03d_s".formatted(sample * interval.toSeconds()), heaps);
        heaps.forEach(
            (node, now) -> checkHeap(node, first.computeIfAbsent(node, added -> now), now));
      }
    }

    private void reportResumption(String keyspace, long nanos) {
      report.put(
          keyspace + "_writes_resumed_after_seconds",
          nanos == Long.MAX_VALUE ? "writes failed" : nanos / 1e9);
    }

    private void checkHeap(String node, long firstMib, long nowMib) {
      if (nowMib - firstMib > HEAP_GROWTH_MIB_MAX) {
        problems.add("the heap of %s grew from %d to %d MiB".formatted(node, firstMib, nowMib));
      }
    }
  }
}
