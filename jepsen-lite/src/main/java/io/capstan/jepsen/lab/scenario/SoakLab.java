package io.capstan.jepsen.lab.scenario;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.client.bench.Distribution;
import io.capstan.client.bench.Workload;
import io.capstan.jepsen.cluster.Linux;
import io.capstan.jepsen.cluster.LocalProcess;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.load.Ledger;
import io.capstan.jepsen.lab.load.SteadyLoad;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;

/**
 * A soak test that runs puts and gets in both modes for hours while killing n2 and n3 alternately,
 * one per minute. No acknowledged write may be lost, and all replicas must converge. The resource
 * usage of n1, which is never restarted, must not grow; see {@link LeakDetector}.
 */
public final class SoakLab implements LivenessLab {
  /** The environment variable that sets the duration. */
  private static final String MINUTES = "KV_SOAK_MINUTES";

  private static final int MINUTES_DEFAULT = 240;

  /** Shorter runs report growth but do not fail on it, because caches are still filling. */
  private static final int MINUTES_JUDGED_MIN = 60;

  /**
   * Leaves enough of two CPUs to restart a node within a minute. At 1,000, a starting node gets too
   * little CPU time to catch up.
   */
  private static final int REQUESTS_PER_SECOND = 400;

  /**
   * Storage limits small enough that caches fill within minutes and that flushes, compactions and
   * log purges happen constantly. With the defaults, a cache that fills for hours would look like a
   * leak.
   */
  private static final Map<String, String> SMALL_STORES =
      Map.of(
          "storage-memtable", "4MiB",
          "storage-block-cache", "8MiB",
          "raft-log-flush-bytes", "4MiB",
          "raft-log-bytes-max", "16MiB");

  private static final Duration DOWN = Duration.ofSeconds(5);

  private final Ticker ticker = Ticker.system();

  @Override
  public String name() {
    return "soak";
  }

  @Override
  public String description() {
    return "four hours of load with a kill every minute lose no write and leak nothing";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(MINUTES_DEFAULT);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context)
      throws IOException, InterruptedException {
    Linux.require("measuring the memory of nodes", "choose another lab");
    int minutes =
        brief ? 1 : Integer.parseInt(System.getenv().getOrDefault(MINUTES, "" + MINUTES_DEFAULT));
    if (minutes < 1) {
      throw new IllegalArgumentException(MINUTES + " must be at least 1");
    }
    try (LabCluster cluster =
        new LabCluster(context.directory(), name(), SMALL_STORES).watchedBy(context)) {
      Duration each = Duration.ofSeconds(brief ? 15 : 60);
      return run(cluster, brief ? each : Duration.ofMinutes(minutes), each, context);
    }
  }

  /**
   * Runs rounds until {@code length} has elapsed. A slow restart makes a round longer than {@code
   * each}, so fewer rounds run.
   */
  private Outcome run(LabCluster cluster, Duration length, Duration each, LabContext context)
      throws IOException, InterruptedException {
    List<Keyspace> keyspaces = keyspaces(cluster.client());
    List<Workload> mixed =
        keyspaces.stream()
            .map(rows -> new Workload(rows.async(), 100_000, Distribution.ZIPFIAN, 30, 10, 1_000))
            .toList();
    LeakDetector growth = new LeakDetector();
    long acknowledged = 0;
    long lost = 0;
    long failed = 0;
    long begun = ticker.nanos();
    int rounds = 0;
    while (ticker.nanos() - begun < length.toNanos()) {
      List<Ledger> ledgers =
          keyspaces.stream().map(rows -> new Ledger(rows.async()::put, 0)).toList();
      context.liveness().phase("kill " + (rounds + 1));
      failed +=
          runRound(
              cluster,
              "n" + (2 + rounds % 2),
              context.liveness().tracking(requests(ledgers, mixed, rounds + 1)),
              each);
      rounds++;
      for (int i = 0; i < ledgers.size(); i++) {
        acknowledged += ledgers.get(i).acknowledged();
        lost += ledgers.get(i).lost(keyspaces.get(i)).size();
      }
      Map<String, Long> now = new TreeMap<>(resourceUsage(cluster));
      growth.add(now);
      context
          .progress()
          .accept(
              "kill %d: %,d writes checked, %,d lost, %,d requests failed; n1 has %s"
                  .formatted(rounds, acknowledged, lost, failed, now));
    }
    cluster.awaitEqual();
    boolean grows = length.toMinutes() >= MINUTES_JUDGED_MIN && growth.isTooMuch();
    Map<String, String> results = new TreeMap<>(growth.summary());
    results.put("kills", Integer.toString(rounds));
    results.put("lost_writes", Long.toString(lost));
    results.put("failures", Long.toString(failed));
    String verdict = lost > 0 ? "lost" : grows ? "grows" : "complete";
    return new Outcome(acknowledged, verdict, lost == 0 && !grows && acknowledged > 0, results);
  }

  private static List<Keyspace> keyspaces(CapstanClient client) {
    return List.of(
        client.keyspace("strong").with(RequestOptions.DEFAULT.withLevel(Level.STRONG)),
        client
            .keyspace("eventual")
            .with(RequestOptions.DEFAULT.withLevel(Level.EVENTUAL).withQuorum(Quorum.MAJORITY)));
  }

  /**
   * Returns the requests of a round: for each keyspace in turn, one checked write and three
   * requests of the mixed workload. Each round writes the same keys, so the data set does not grow.
   */
  private static LongFunction<CompletionStage<?>> requests(
      List<Ledger> ledgers, List<Workload> mixed, int round) {
    return number -> {
      long turn = number / 4;
      int keyspace = (int) (turn % ledgers.size());
      return number % 4 == 0
          ? ledgers.get(keyspace).write("ledger:" + turn / ledgers.size(), round)
          : mixed.get(keyspace).next();
    };
  }

  /** Kills and restarts one node under load, and returns the number of failed requests. */
  private long runRound(
      LabCluster cluster, String victim, LongFunction<CompletionStage<?>> requests, Duration each) {
    long begun = ticker.nanos();
    SteadyLoad load = new SteadyLoad(requests, REQUESTS_PER_SECOND, ticker);
    try (load) {
      boolean unused = new Poll(ticker, DOWN).pause();
      cluster.nodes().node(victim).kill();
      unused = new Poll(ticker, DOWN).pause();
      var unusedToo = cluster.start(victim);
      unused = new Poll(ticker, each.minusNanos(ticker.nanos() - begun)).pause();
    }
    load.currentWindow().awaitResponses(Duration.ofMinutes(1));
    return load.failures();
  }

  /** Returns the resource usage of n1 after a full garbage collection. */
  private static Map<String, Long> resourceUsage(LabCluster cluster)
      throws IOException, InterruptedException {
    ServerProcess node = cluster.nodes().node("n1");
    ProcessHandle process = ((LocalProcess) node).handle();
    long heapBytes = cluster.liveHeapBytes(node);
    Footprint footprint = Footprint.of(process);
    return Map.of(
        "heap_mib", heapBytes >> 20,
        "resident_mib", footprint.residentMebibytes(),
        "threads", footprint.threads(),
        "files", footprint.files());
  }
}
