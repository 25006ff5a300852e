package io.capstan.jepsen.lab.scenario;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.bench.LatencyRecorder;
import io.capstan.client.bench.Workload;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.load.BulkLoader;
import io.capstan.jepsen.lab.load.SteadyLoad;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A lab that measures rebuild and anti-entropy costs. First, one of three nodes loses its EVENTUAL
 * rows and rebuilds them from the others under client load. Then, without load, the lab measures
 * anti-entropy traffic for identical replicas and for replicas in which 1% of the rows differ. In
 * brief mode, odd seeds run the first part and even seeds the second.
 */
public final class RebuildLab implements LivenessLab {
  private static final int IN_FLIGHT = 128;
  private static final int KEY_BYTES = 16;
  private static final int VALUE_BYTES = 200;
  private static final int ROW_BYTES = KEY_BYTES + VALUE_BYTES;
  private static final int PUT_PERCENT = 50;
  private static final double PERCENTILE = 99;
  private static final double MILLIS = 1e6;
  private static final Duration LONGEST = Duration.ofMinutes(30);
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);

  private static final String COMPARED = "capstan_eventual_compared_bytes_total";

  /** The limit on anti-entropy traffic for up to a million identical rows. */
  private static final long EQUAL_BYTES_MAX = 1_000_000;

  /** The limit on anti-entropy traffic, as a multiple of the size of the differing rows. */
  private static final double DIFFERING_FACTOR_MAX = 2;

  /** A repair rate, in bytes per second, that is low enough to throttle the rebuild. */
  private static final long BUDGET_PER_SECOND = 2 << 20;

  /** An allowance for the rate limiter's burst and for pages in flight when timing starts. */
  private static final double BUDGET_SLACK_SECONDS = 3;

  /** The heap size of a production node. */
  private static final int HEAP_MEBIBYTES = 768;

  /**
   * The parameters of a seed.
   *
   * @param differing the number of rows made to differ; more than 1% for a small data set, because
   *     the fixed cost of comparing identical rows does not shrink
   * @param perSecond the client request rate
   * @param interval the anti-entropy interval during the measurement
   * @param settings the initial node settings
   */
  private record Size(
      int rows,
      int differing,
      int perSecond,
      Duration measured,
      Duration interval,
      ServerJvm jvm,
      Map<String, String> settings) {
    static Size of(boolean brief) {
      ServerJvm jvm = ServerJvm.ofThisProcess();
      Duration interval = Duration.ofSeconds(5);
      // applied up front to avoid a restart
      Map<String, String> briefSettings = new TreeMap<>(antiEntropySettings(interval));
      briefSettings.put("timeout-request-max", "3s");
      return brief
          ? new Size(20_000, 2_000, 50, Duration.ofSeconds(3), interval, jvm, briefSettings)
          : new Size(
              1_000_000,
              10_000,
              300,
              Duration.ofSeconds(30),
              Duration.ofSeconds(30),
              jvm.withHeap(HEAP_MEBIBYTES),
              Map.of("eventual-repair-rate", BUDGET_PER_SECOND + "B"));
    }

    /** Returns the node settings for the anti-entropy measurement. */
    Map<String, String> antiEntropySettings() {
      return antiEntropySettings(interval);
    }

    private static Map<String, String> antiEntropySettings(Duration interval) {
      return Map.of(
          "eventual-hint-rows-max", "0", "eventual-compare-interval", interval.toSeconds() + "s");
    }
  }

  private enum Verdict {
    REBUILT,
    /** The rebuild or anti-entropy transferred more bytes than allowed. */
    EXPENSIVE,
    /** Client requests failed during the rebuild. */
    INTERRUPTED
  }

  private final Ticker ticker = Ticker.system();

  @Override
  public String name() {
    return "rebuild";
  }

  @Override
  public String description() {
    return "a node rebuilds a million lost EVENTUAL rows; cost of anti-entropy";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(15);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context)
      throws IOException, InterruptedException {
    Size size = Size.of(brief);
    Map<String, String> results = new TreeMap<>();
    try (LabCluster cluster =
        new LabCluster(context.directory(), name(), size.jvm(), size.settings())
            .watchedBy(context)) {
      AsyncKeyspace keyspace = cluster.client().keyspaceAsync("eventual");
      Workload rows = new Workload(keyspace, size.rows(), PUT_PERCENT, VALUE_BYTES);
      write(rows, size.rows());
      context.progress().accept("%,d rows written".formatted(size.rows()));
      String victim = "n" + (1 + Randoms.seeded(seed).nextInt(3));
      Verdict verdict = Verdict.REBUILT;
      if (!brief || seed % 2 == 1) {
        verdict = rebuild(cluster, victim, rows, size, results, context);
        cluster.awaitEqual();
      }
      if (!brief || seed % 2 == 0) {
        boolean cheap = measureAntiEntropy(cluster, victim, keyspace, size, results, context);
        verdict = verdict == Verdict.REBUILT && !cheap ? Verdict.EXPENSIVE : verdict;
      }
      String word = verdict.name().toLowerCase(Locale.ROOT);
      return new Outcome(size.rows(), word, verdict == Verdict.REBUILT, results);
    }
  }

  /** Writes the first {@code count} rows once each. */
  private static void write(Workload rows, int count) throws InterruptedException {
    AtomicInteger begun = new AtomicInteger();
    new BulkLoader(IN_FLIGHT, LONGEST)
        .writeOnce(() -> begun.getAndIncrement() < count ? rows.fillNext() : null);
  }

  /** Deletes a node's rows and measures its rebuild under client load. */
  private Verdict rebuild(
      LabCluster cluster,
      String lost,
      Workload rows,
      Size size,
      Map<String, String> results,
      LabContext context)
      throws IOException, InterruptedException {
    SteadyLoad.Counts during;
    boolean cheap;
    try (SteadyLoad load =
        new SteadyLoad(
            context.liveness().tracking(number -> rows.next()), size.perSecond(), ticker)) {
      Await.sleep(size.measured()); // JIT warm-up
      var unused = load.takeLatencies();
      Await.sleep(size.measured());
      recordLatencies("before", load.takeLatencies(), results, context);
      context.liveness().phase("rebuild");
      during = load.startWindow();
      cluster.nodes().node(lost).kill();
      cluster.loseRows(lost);
      long begun = ticker.nanos();
      cluster.nodes().node(lost).start();
      double copying = copySeconds(cluster, lost);
      double seconds = (ticker.nanos() - begun) / 1e9;
      recordLatencies("during", load.takeLatencies(), results, context);
      long bytes = cluster.metric(cluster.nodes().node(lost), COMPARED);
      results.put("rebuild_seconds", rounded(seconds));
      results.put("copy_seconds", rounded(copying));
      results.put("rebuild_bytes", Long.toString(bytes));
      context
          .progress()
          .accept(
              "%s rebuilt its rows after %s s; received %,d bytes in %s s"
                  .formatted(lost, rounded(seconds), bytes, rounded(copying)));
      cheap = bytes <= BUDGET_PER_SECOND * (copying + BUDGET_SLACK_SECONDS);
    }
    if (!allServed(during, results, context)) {
      return Verdict.INTERRUPTED;
    }
    return cheap ? Verdict.REBUILT : Verdict.EXPENSIVE;
  }

  /** Returns true if no request failed, including those in flight when the rebuild ended. */
  private static boolean allServed(
      SteadyLoad.Counts during, Map<String, String> results, LabContext context) {
    during.awaitResponses(RESPONSE_TIMEOUT);
    long failed = during.due() - during.served();
    results.put("rebuild_failures", Long.toString(failed));
    String why = during.firstFailure();
    context
        .progress()
        .accept(
            "%d of %,d requests failed during the rebuild%s"
                .formatted(failed, during.due(), why.isEmpty() ? "" : "; " + why));
    return failed == 0;
  }

  /** Waits for a rebuild to finish and returns the seconds since its first bytes arrived. */
  private double copySeconds(LabCluster cluster, String node) {
    cluster.awaitMetric(node, COMPARED, bytes -> bytes > 0, LONGEST);
    long begun = ticker.nanos();
    cluster.awaitComplete(node, LONGEST);
    return (ticker.nanos() - begun) / 1e9;
  }

  /** Measures anti-entropy traffic and returns true if it is within the limits. */
  private boolean measureAntiEntropy(
      LabCluster cluster,
      String victim,
      AsyncKeyspace keyspace,
      Size size,
      Map<String, String> results,
      LabContext context)
      throws InterruptedException {
    if (!size.settings().keySet().containsAll(size.antiEntropySettings().keySet())) {
      cluster.restart(size.antiEntropySettings());
      cluster.awaitEqual();
    }
    Await.sleep(size.interval()); // the first anti-entropy round after startup reads the rows
    long before = cluster.total(COMPARED);
    Await.sleep(size.interval());
    long equal = cluster.total(COMPARED) - before;
    results.put("equal_bytes", Long.toString(equal));
    context
        .progress()
        .accept("one anti-entropy round over identical rows transfers %,d bytes".formatted(equal));

    int differing = size.differing();
    cluster.nodes().node(victim).kill();
    before = cluster.total(COMPARED);
    write(new Workload(keyspace, size.rows(), PUT_PERCENT, VALUE_BYTES), differing);
    var unused = cluster.start(victim);
    cluster.awaitEqual();
    // Includes the anti-entropy traffic for identical rows during the same period.
    double factor = (double) (cluster.total(COMPARED) - before) / ((long) differing * ROW_BYTES);
    results.put("differing_factor", String.format(Locale.ROOT, "%.2f", factor));
    context
        .progress()
        .accept(
            "repairing %,d differing rows transfers %.2f times their size"
                .formatted(differing, factor));
    return equal > 0 && equal <= EQUAL_BYTES_MAX && factor <= DIFFERING_FACTOR_MAX;
  }

  private static void recordLatencies(
      String when, LatencyRecorder latencies, Map<String, String> results, LabContext context) {
    String p99 = rounded(latencies.percentileNanos(PERCENTILE) / MILLIS);
    results.put(when + "_p99_ms", p99);
    context
        .progress()
        .accept("%s: p99 %s ms of %,d requests".formatted(when, p99, latencies.count()));
  }

  private static String rounded(double number) {
    return String.format(Locale.ROOT, "%.1f", number);
  }
}
