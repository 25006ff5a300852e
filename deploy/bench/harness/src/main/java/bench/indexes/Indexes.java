package bench.indexes;

import bench.Load;
import bench.report.Spread;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexStatus;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The program behind {@code deploy/bench/indexes}. Its arguments are the seeds, the rows of the
 * large keyspace, the seconds of an interval, and the servers' process ids.
 */
public final class Indexes {
  private static final int ROW_BYTES = 1000;
  private static final int WARM_UP_INTERVALS = 4;
  private static final int INTERVALS = 6;

  /** Long enough to include the flush of a memtable, as the build does. */
  private static final int INTERVALS_BEFORE_BUILD = 40;

  /** Long enough to bring the large keyspace into the operating system's cache. */
  private static final int INTERVALS_TO_CACHE = 15;

  private static final String PUTS = "0:" + ROW_BYTES + ":uniform:256";
  private static final String STEADY_PUTS = "0:" + ROW_BYTES + ":uniform:4096@1000";
  private static final String PAGES = "scan:" + ROW_BYTES + ":uniform:64";

  private final CapstanClient client;
  private final double seconds;
  private final List<Long> pids;

  private Indexes(CapstanClient client, double seconds, List<Long> pids) {
    this.client = client;
    this.seconds = seconds;
    this.pids = pids;
  }

  public static void main(String[] args) throws Exception {
    var builder =
        CapstanClient.builder().seeds(args[0].split(",")).deadline(Duration.ofSeconds(30));
    try (CapstanClient client = builder.build()) {
      List<Long> pids = Stream.of(args).skip(3).map(Long::valueOf).toList();
      new Indexes(client, Double.parseDouble(args[2]), pids).run(Integer.parseInt(args[1]));
    }
  }

  private void run(int rows) throws Exception {
    System.out.println("| work | result | against | its result | ratio (range) |");
    System.out.println("| --- | ---: | --- | ---: | ---: |");
    Load plain = filled("plain", rows / 10, false);
    Load small = filled("small", rows / 10, true);
    var unused = build("small").join();
    compare(PUTS, "puts/s with one index", small, "without", plain);
    compare(PAGES, "20-row queries/s", small, "20-row scans/s", load("small", rows / 10, false));
    Load large = filled("large", rows, true);
    measureBuild(large, rows);
    unused = large.rate(PAGES, INTERVALS_TO_CACHE * seconds);
    compare(PAGES, "queries/s among " + rows + " rows", large, "among " + rows / 10, small);
  }

  private Load load(String keyspace, int rows, boolean queries) {
    var strong = RequestOptions.DEFAULT.withLevel(Level.STRONG);
    return new Load(new Orders(client.keyspaceAsync(keyspace).with(strong), queries), rows, pids);
  }

  private Load filled(String keyspace, int rows, boolean queries) throws Exception {
    System.err.printf(Locale.ROOT, "loading %,d rows%n", rows);
    Load load = load(keyspace, rows, queries);
    load.fill(ROW_BYTES);
    return load;
  }

  /** Creates the index, and completes with the seconds until it is ready. */
  private CompletableFuture<Double> build(String keyspace) {
    long startNanos = System.nanoTime();
    var index = IndexDefinition.newBuilder().setName(Orders.INDEX).addAllFields(Orders.FIELDS);
    return client
        .admin()
        .provideIndexes(keyspace, List.of(index.build()), Duration.ofMinutes(30))
        .thenApply(indexes -> {
          IndexStatus status = indexes.get(0);
          if (!status.getReady() || status.getSkippedRows() > 0) {
            throw new IllegalStateException("the index lacks rows: " + status);
          }
          return (System.nanoTime() - startNanos) / 1e9;
        })
        .toCompletableFuture();
  }

  private void measureBuild(Load load, int rows) throws InterruptedException {
    var unused = load.p99Until(STEADY_PUTS, afterIntervals(WARM_UP_INTERVALS));
    double before = load.p99Until(STEADY_PUTS, afterIntervals(INTERVALS_BEFORE_BUILD));
    CompletableFuture<Double> built = build("large");
    double during = load.p99Until(STEADY_PUTS, built);
    System.out.printf(
        Locale.ROOT,
        "| p99 of 1,000 puts/s while %d rows are indexed in %.0f s | %.1f ms | before | %.1f ms | %.2f |%n",
        rows,
        built.join(),
        during,
        before,
        during / before);
  }

  private CompletableFuture<Boolean> afterIntervals(int count) {
    return new CompletableFuture<Boolean>()
        .completeOnTimeout(true, Math.round(count * seconds * 1000), TimeUnit.MILLISECONDS);
  }

  /** Alternates two loads, and prints their medians and that of their ratio. */
  private void compare(String workload, String name, Load load, String otherName, Load other)
      throws Exception {
    System.err.println("measuring " + name);
    double[] rates = new double[INTERVALS];
    double[] others = new double[INTERVALS];
    for (int i = -WARM_UP_INTERVALS; i < INTERVALS; i++) {
      // The first measured interval overwrites the warm-up.
      rates[Math.max(0, i)] = load.rate(workload, seconds);
      others[Math.max(0, i)] = other.rate(workload, seconds);
    }
    Spread ratio =
        Spread.of(IntStream.range(0, INTERVALS).mapToDouble(i -> rates[i] / others[i]))
            .orElseThrow();
    System.out.printf(
        Locale.ROOT,
        "| %s | %,.0f | %s | %,.0f | %.2f (%.2f-%.2f) |%n",
        name,
        median(rates),
        otherName,
        median(others),
        ratio.median(),
        ratio.min(),
        ratio.max());
  }

  private static double median(double[] values) {
    return Spread.of(Arrays.stream(values)).orElseThrow().median();
  }
}
