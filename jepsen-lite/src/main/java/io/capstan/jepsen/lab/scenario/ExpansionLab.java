package io.capstan.jepsen.lab.scenario;

import io.capstan.client.bench.ClosedLoop;
import io.capstan.client.bench.LatencyRecorder;
import io.capstan.client.bench.Workload;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.load.BulkLoader;
import io.capstan.jepsen.lab.load.SteadyLoad;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * A lab that measures the impact of membership changes on clients at half of the maximum
 * throughput. It adds two nodes, drains one, replaces a killed one, and drains and removes one.
 *
 * <p>The baseline for each step is the same load in the 30 seconds before and the 30 seconds after
 * it, because the nodes share CPUs and background noise varies. A rehearsal runs first to warm up
 * the JIT compiler on all nodes.
 *
 * <p>On shared CPUs, five nodes may have a lower throughput than three. The load is half of the
 * lower of the two, so it is at most half of the cluster's capacity in every step.
 */
public final class ExpansionLab implements LivenessLab {
  /**
   * Enough concurrent requests to saturate the nodes, which batch queued requests. Throughput is a
   * third of this with 64 in flight, and no higher with 4,096.
   */
  private static final int IN_FLIGHT = 1_024;

  private static final int VALUE_BYTES = 1_000;
  private static final int PUT_PERCENT = 50;
  private static final int REPLICAS = 3;

  /** The time for which all five nodes serve load before measurements start. */
  private static final Duration WARM_UP = Duration.ofSeconds(90);

  /** Larger than the default, so that the nodes use both JIT compilers, as in {@code kv up}. */
  private static final int HEAP_MEBIBYTES = 512;

  private static final double PERCENTILE = 99;
  private static final double MILLIS = 1e6;

  /** The latency limit. It exceeds the failover time, since a request may wait for a new leader. */
  private static final long LATENCY_MILLIS_MAX = 5_000;

  private final Ticker ticker = Ticker.system();

  @Override
  public String name() {
    return "expansion";
  }

  @Override
  public String description() {
    return "impact of membership changes on clients at half of the maximum throughput";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(20);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws InterruptedException {
    int keys = brief ? 2_000 : 20_000;
    Duration measured = Duration.ofSeconds(brief ? 5 : 30);
    Map<String, String> results = new TreeMap<>();
    ServerJvm jvm = ServerJvm.ofThisProcess().withHeap(HEAP_MEBIBYTES);
    try (LabCluster cluster =
        new LabCluster(context.directory(), name(), jvm, Map.of("strong-shards", "4"))
            .watchedBy(context)) {
      List<Workload> workloads =
          List.of(workload(cluster, "strong", keys), workload(cluster, "eventual", keys));
      for (Workload workload : workloads) {
        new BulkLoader(IN_FLIGHT, Duration.ofMinutes(10)).writeOnce(workload::fillNext);
      }
      for (String spare : List.of("n4", "n5")) { // started up front, because startup occupies a CPU
        cluster.nodes().add(cluster.nodes().joining(spare)).start();
        cluster.nodes().awaitReady(spare);
      }
      double highest = Double.MAX_VALUE;
      if (!brief) {
        highest = warmUpWithMoves(new Members(cluster.client()), workloads, measured);
        recordRate("five", highest, results, context);
      }
      double ofThree = highestRate(workloads, measured, measured);
      recordRate("three", ofThree, results, context);
      highest = Math.min(highest, ofThree);
      results.put("highest_rate", rounded(highest));
      long longest = 0;
      long requests = 0;
      try (SteadyLoad load =
          new SteadyLoad(
              context.liveness().tracking(SteadyLoad.roundRobin(workloads)), highest / 2, ticker)) {
        Await.sleep(measured);
        var unused = load.takeLatencies();
        Await.sleep(measured);
        LatencyRecorder before = load.takeLatencies();
        recordLatencies("before", before, results, context);
        for (Step step : steps(cluster).subList(0, brief ? 1 : 5)) {
          Map<String, Long> copied = copiedBytes(cluster);
          long begun = ticker.nanos();
          context.liveness().phase(step.name());
          step.run().run();
          context.liveness().phase("after " + step.name());
          results.put(step.name() + "_seconds", rounded((ticker.nanos() - begun) / 1e9));
          LatencyRecorder during = load.takeLatencies();
          recordLatencies(step.name(), during, results, context);
          double ideal = (double) keys * VALUE_BYTES * workloads.size() * REPLICAS / step.holders();
          String moved = String.format(Locale.ROOT, "%.2f", copiedSince(copied, cluster) / ideal);
          results.put(step.name() + "_moved", moved);
          context.progress().accept(step.name() + ": " + moved + " times the ideal bytes moved");
          longest = Math.max(longest, during.maxNanos());
          requests += during.count();
          Await.sleep(measured);
          LatencyRecorder after = load.takeLatencies();
          recordLatencies("after-" + step.name(), after, results, context);
          before.add(after);
          String factor = String.format(Locale.ROOT, "%.2f", p99(during) / p99(before));
          results.put(step.name() + "_p99_factor", factor);
          context.progress().accept(step.name() + ": " + factor + " times the p99 without a move");
          before = after;
        }
        results.put("failures", Long.toString(load.failures()));
      }
      boolean served = longest / MILLIS < LATENCY_MILLIS_MAX;
      return new Outcome(requests, served ? "served" : "interrupted", served, results);
    }
  }

  /**
   * A membership change.
   *
   * @param holders the number of nodes with replicas, including the one that joins or leaves;
   *     ideally {@code 1 / holders} of all bytes move
   */
  private record Step(String name, int holders, Runnable run) {}

  /** Returns the number of bytes that each running node has copied so far. */
  private static Map<String, Long> copiedBytes(LabCluster cluster) {
    return cluster.nodes().nodes().stream()
        .filter(ServerProcess::isAlive)
        .collect(
            Collectors.toMap(
                ServerProcess::id,
                node -> cluster.metric(node, "capstan_cluster_copied_bytes_total")));
  }

  private static long copiedSince(Map<String, Long> before, LabCluster cluster) {
    return copiedBytes(cluster).entrySet().stream()
        .mapToLong(node -> node.getValue() - before.getOrDefault(node.getKey(), 0L))
        .sum();
  }

  private static List<Step> steps(LabCluster cluster) {
    Members members = new Members(cluster.client());
    return List.of(
        new Step("add-n4", 4, () -> add(members, "n4")),
        new Step("add-n5", 5, () -> add(members, "n5")),
        new Step(
            "drain-n1",
            5,
            () -> {
              members.drain("n1");
              members.awaitMoved();
            }),
        new Step(
            "replace-n2",
            4,
            () -> {
              cluster.nodes().node("n2").kill();
              members.swap("n2", "n1");
              members.awaitMoved();
            }),
        new Step(
            "remove-n3",
            4,
            () -> {
              members.drain("n3");
              members.awaitMoved();
              cluster.remove("n3");
              // The removed node shuts down, and must not be queried for metrics.
              cluster.nodes().node("n3").kill();
            }));
  }

  private static void add(Members members, String id) {
    members.add(id);
    members.awaitMoved();
  }

  private static Workload workload(LabCluster cluster, String keyspace, int keys) {
    return new Workload(cluster.client().keyspaceAsync(keyspace), keys, PUT_PERCENT, VALUE_BYTES);
  }

  /**
   * Moves replicas to the new nodes, runs load on all five, and moves the replicas back. This
   * finishes JIT compilation, which competes for the shared CPUs, before anything is measured.
   *
   * @return the maximum throughput of five nodes, in requests per second
   */
  private double warmUpWithMoves(Members members, List<Workload> workloads, Duration measured)
      throws InterruptedException {
    add(members, "n4");
    add(members, "n5");
    double highest = highestRate(workloads, WARM_UP, measured);
    members.drain("n4");
    members.drain("n5");
    members.awaitMoved();
    return highest;
  }

  /** Returns the closed-loop throughput after a warm-up, in requests per second. */
  private double highestRate(List<Workload> workloads, Duration warmUp, Duration measured)
      throws InterruptedException {
    ClosedLoop loop = closedLoop(workloads);
    loop.start();
    Await.sleep(warmUp);
    long begun = ticker.nanos();
    var tally = loop.newTally();
    Await.sleep(measured);
    double seconds = (ticker.nanos() - begun) / 1e9;
    long answered = tally.latencies().count();
    stop(loop);
    return answered / seconds;
  }

  private ClosedLoop closedLoop(List<Workload> workloads) {
    AtomicLong turn = new AtomicLong();
    return new ClosedLoop(
        () -> workloads.get((int) (turn.incrementAndGet() % workloads.size())).next(),
        IN_FLIGHT,
        ticker);
  }

  private static void stop(ClosedLoop loop) throws InterruptedException {
    loop.stop();
    boolean unused = loop.awaitIdle(Duration.ofSeconds(30).toMillis());
  }

  private static double p99(LatencyRecorder latencies) {
    return latencies.percentileNanos(PERCENTILE) / MILLIS;
  }

  private static void recordLatencies(
      String when, LatencyRecorder latencies, Map<String, String> results, LabContext context) {
    double p99 = p99(latencies);
    double max = latencies.maxNanos() / MILLIS;
    results.put(when + "_p99_ms", rounded(p99));
    results.put(when + "_max_ms", rounded(max));
    context
        .progress()
        .accept(
            "%s: p99 %s ms, max %s ms, %,d requests"
                .formatted(when, rounded(p99), rounded(max), latencies.count()));
  }

  private static void recordRate(
      String nodes, double rate, Map<String, String> results, LabContext context) {
    results.put("highest_rate_of_" + nodes, rounded(rate));
    context.progress().accept(nodes + " nodes: " + rounded(rate) + " requests per second at most");
  }

  private static String rounded(double number) {
    return String.format(Locale.ROOT, "%.1f", number);
  }
}
