package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.load.CacheTraffic;
import io.capstan.jepsen.lab.load.SteadyLoad;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;

/**
 * A lab in which a cache writes expiring rows to an EVENTUAL keyspace, with one of three nodes down
 * for the second half. The running nodes' disk usage may grow only by tombstones, and nearly all of
 * the space must come back after the node has returned. No live value may be missing.
 */
public final class CacheLab implements LivenessLab {
  private static final List<String> RUNNING = List.of("n1", "n2");
  private static final String STOPPED = "n3";
  private static final String ALL_UP = "all nodes up";
  private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(1);
  private static final Duration WARM_UP = Duration.ofSeconds(20);
  private static final Duration ANSWERS_WITHIN = Duration.ofSeconds(30);
  private static final int LEFT_PERCENT_MAX = 10;

  /** The growth allowed for each row written: a tombstone and its copies in logs and indexes. */
  private static final int TOMBSTONE_BYTES_MAX = CacheTraffic.VALUE_BYTES / 4;

  private final Ticker ticker = Ticker.system();

  /**
   * The parameters of a seed.
   *
   * @param third a third of the outage. Hints build up during the first third, and the growth is
   *     the difference between the other two
   * @param limit the time after the node's return by which the space must have come back
   */
  private record Size(
      int perSecond,
      Duration ttl,
      Duration healthy,
      Duration third,
      Duration limit,
      Map<String, String> settings) {
    static Size of(boolean brief) {
      return brief
          ? new Size(
              400,
              Duration.ofSeconds(2),
              Duration.ofSeconds(5),
              Duration.ofSeconds(8),
              Duration.ofSeconds(90),
              Tombstones.PURGED_SOON)
          : new Size(
              200,
              Duration.ofSeconds(60),
              Duration.ofMinutes(5),
              Duration.ofSeconds(100),
              Duration.ofMinutes(5),
              Map.of("eventual-purge-start-delay", "10s"));
    }
  }

  @Override
  public String name() {
    return "cache";
  }

  @Override
  public String description() {
    return "expired values free their disk space, even while a node is down";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(16);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws InterruptedException {
    Size size = Size.of(brief);
    try (LabCluster cluster =
        new LabCluster(context.directory(), name(), size.settings()).watchedBy(context)) {
      return new Run(cluster, size, seed, context).run(brief);
    }
  }

  /** One seed's cluster and measurements. */
  private final class Run {
    private final LabCluster cluster;
    private final Size size;
    private final LabContext context;
    private final CacheTraffic traffic;
    private final Map<String, Long> peakBytes = new TreeMap<>();
    private final Map<String, String> results = new TreeMap<>();
    private final List<String> violations = new ArrayList<>();

    Run(LabCluster cluster, Size size, long seed, LabContext context) {
      this.cluster = cluster;
      this.size = size;
      this.context = context;
      this.traffic =
          new CacheTraffic(
              cluster.client().keyspaceAsync("eventual"),
              seed,
              size.ttl(),
              size.perSecond(),
              ticker);
    }

    Outcome run(boolean brief) throws InterruptedException {
      SteadyLoad warmUp = warmUp();
      long firstRow = warmUp.currentWindow().due();
      context.liveness().phase(ALL_UP);
      SteadyLoad load =
          new SteadyLoad(
              context.liveness().tracking(row -> traffic.request(firstRow + row)),
              size.perSecond(),
              ticker);
      try (load) {
        var unused = leastBytes(ALL_UP, size.healthy());
        cluster.nodes().node(STOPPED).kill();
        watchOutage(brief);
      }
      load.currentWindow().awaitResponses(ANSWERS_WITHIN);
      cluster.nodes().node(STOPPED).start();
      watchRecovery(brief);
      cluster.nodes().awaitReady(STOPPED);
      results.put("failed_requests", Long.toString(warmUp.failures() + load.failures()));
      results.put("checked_gets", Long.toString(traffic.checked()));
      results.put("missing_values", Long.toString(traffic.missing()));
      require(traffic.checked() > 0, "unchecked");
      require(traffic.missing() == 0, "missing");
      String verdict = violations.isEmpty() ? "reclaimed" : String.join("+", violations);
      return new Outcome(traffic.written(), verdict, violations.isEmpty(), results);
    }

    /** Sends a quarter of the load, which interpreted code can serve. */
    private SteadyLoad warmUp() throws InterruptedException {
      context.liveness().phase("warm-up");
      SteadyLoad load =
          new SteadyLoad(
              context.liveness().tracking(traffic::request), size.perSecond() / 4.0, ticker);
      try (load) {
        Await.sleep(WARM_UP);
      }
      load.currentWindow().awaitResponses(ANSWERS_WITHIN);
      return load;
    }

    private void watchOutage(boolean brief) throws InterruptedException {
      long atStart = traffic.written();
      var unused = leastBytes("first third of the outage", size.third());
      long afterFirst = traffic.written();
      long before = leastBytes("second third", size.third());
      long after = leastBytes("last third", size.third());
      long rowsPerThird = Math.max(1, (traffic.written() - afterFirst) / 2);
      long growth = (after - before) / rowsPerThird;
      results.put("growth_bytes_per_row", Long.toString(growth));
      // A brief outage spans too few compactions to measure growth.
      require(brief || growth <= TOMBSTONE_BYTES_MAX, "grew");
      // The rows of the first third have long expired, and GC cannot remove their tombstones.
      long tombstones = new Tombstones(cluster).remaining() / RUNNING.size();
      results.put("tombstones_per_node", Long.toString(tombstones));
      require(tombstones >= afterFirst - atStart, "kept");
    }

    /** Waits until the limit, or in a brief run until the space is back, and checks each node. */
    private void watchRecovery(boolean brief) throws InterruptedException {
      long begun = ticker.nanos();
      double percent;
      do {
        Await.sleep(SAMPLE_INTERVAL);
        percent = 0;
        for (ServerProcess node : cluster.nodes().nodes()) {
          percent =
              Math.max(percent, 100.0 * sample(node.id()) / peakBytes.getOrDefault(node.id(), 1L));
        }
        if (percent < LEFT_PERCENT_MAX) {
          results.putIfAbsent("reclaimed_after_seconds", Long.toString(since(begun).toSeconds()));
        }
      } while (since(begun).compareTo(size.limit()) < 0 && !(brief && percent < LEFT_PERCENT_MAX));
      peakBytes.forEach((node, bytes) -> results.put("peak_mb_" + node, decimal(bytes / 1e6)));
      results.put("left_percent", decimal(percent));
      require(percent < LEFT_PERCENT_MAX, "left");
    }

    /**
     * Samples all nodes for a period, and returns the least disk usage of those that keep running,
     * on average. Usage has a sawtooth shape, whose troughs show what compaction cannot free.
     */
    private long leastBytes(String period, Duration length) throws InterruptedException {
      context.liveness().phase(period);
      LongSummaryStatistics bytes = new LongSummaryStatistics();
      Map<String, Long> least = new TreeMap<>();
      long begun = ticker.nanos();
      while (since(begun).compareTo(length) < 0) {
        Await.sleep(SAMPLE_INTERVAL);
        for (String node : RUNNING) {
          long used = sample(node);
          bytes.accept(used);
          least.merge(node, used, Math::min);
        }
        var unused = sample(STOPPED);
      }
      context
          .progress()
          .accept(
              "%s: %s to %s MB per node, %s MB on average"
                  .formatted(
                      period,
                      decimal(bytes.getMin() / 1e6),
                      decimal(bytes.getMax() / 1e6),
                      decimal(bytes.getAverage() / 1e6)));
      return least.values().stream().mapToLong(Long::longValue).sum() / RUNNING.size();
    }

    private long sample(String node) {
      long bytes = LabCluster.diskBytes(cluster.eventualRows(node));
      peakBytes.merge(node, bytes, Math::max);
      return bytes;
    }

    private void require(boolean holds, String violation) {
      if (!holds) {
        violations.add(violation);
      }
    }
  }

  private Duration since(long nanos) {
    return Duration.ofNanos(ticker.nanos() - nanos);
  }

  private static String decimal(double value) {
    return String.format(Locale.ROOT, "%.1f", value);
  }
}
