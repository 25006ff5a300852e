package io.capstan.server.observability.metrics;

import io.capstan.runtime.BuildInfo;
import io.capstan.runtime.Ticker;
import io.capstan.server.observability.metrics.Metric.Kind;
import io.capstan.v1.Level;
import io.capstan.v1.Operation.KindCase;
import io.capstan.v1.Quorum;
import io.capstan.v1.RequestTotals;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BinaryOperator;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The node's metrics, with one typed method for each kind of event. Thread-safe.
 *
 * <p>The recording methods are cheap enough to call for every request: they look up existing meters
 * and update a few counters.
 */
public final class Metrics implements AutoCloseable {
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final KeyspaceLabels labels = new KeyspaceLabels();
  private final RequestMeters requests = new RequestMeters(registry, labels);
  private final StalenessMeters staleness = new StalenessMeters(registry, labels);
  private final DistributionSummary batchOperations = summary(Metric.BATCH_OPERATIONS);
  private final DistributionSummary batchBytes = summary(Metric.BATCH_BYTES);
  private final Counter readRounds = counter(Metric.READ_ROUNDS);
  private final Counter readRoundsFailed = counter(Metric.READ_ROUNDS_FAILED);
  private final DistributionSummary readRoundReads = summary(Metric.READ_ROUND_READS);
  private final Counter peerHelloFailures = counter(Metric.PEER_HELLO_FAILURES);
  private final Counter watchMemoryPauses = counter(Metric.WATCH_MEMORY_PAUSES);
  private final Timer raftSyncs = timer(Metric.RAFT_SYNC);
  private final Timer storeSyncs = timer(Metric.STORAGE_SYNC);
  private final HistoryMeters history = new HistoryMeters(this::counter);
  private final EtcdMeters etcd = new EtcdMeters(registry);

  // Keeps the counters' sources reachable, because the registry references them weakly.
  private final Queue<Object> counted = new ConcurrentLinkedQueue<>();

  private final Map<MultiGauge, Supplier<List<MultiGauge.Row<?>>>> labeled =
      new ConcurrentHashMap<>();

  private final Queue<Runnable> beforeScrape = new ConcurrentLinkedQueue<>();

  public Metrics() {
    counted.add(JvmMeters.register(registry));
    BuildInfo build = BuildInfo.current();
    // Micrometer recognizes an info metric by this suffix.
    Gauge.builder(Metric.BUILD_INFO.fullName().replace("_info", ".info"), () -> 1)
        .description(Metric.BUILD_INFO.doc())
        .tags("release", build.release(), "version", build.version(), "commit", build.commit())
        .register(registry);
  }

  /**
   * Records the latency of {@code count} operations that completed together.
   *
   * @param level the consistency level of a read, or LEVEL_UNSPECIFIED for a write
   * @param keyspace an existing keyspace, or empty if the operation has none
   */
  public void requestsDone(
      KindCase operation,
      Level level,
      Quorum quorum,
      String keyspace,
      long elapsedNanos,
      int count) {
    requests.done(new RequestKind(operation, level, quorum, keyspace), elapsedNanos, count);
  }

  /** Creates the window of recent latencies. Call once, because it consumes the counts. */
  public LatencyWindow newLatencyWindow(Ticker ticker) {
    return new LatencyWindow(requests, ticker);
  }

  /** Creates the counters of client requests, which label only the keyspaces that exist. */
  public ClientMeters newClientMeters(Predicate<String> keyspaceExists) {
    var clients = new ClientMeters(registry, labels, requests, watchMemoryPauses, keyspaceExists);
    beforeScrape.add(clients::recordOverdue);
    return clients;
  }

  public void batchSubmitted(int operations, int bytes) {
    batchOperations.record(operations);
    batchBytes.record(bytes);
  }

  /** Records a successful leadership confirmation for a batch of STRONG reads. */
  public void readRoundDone(int reads) {
    readRounds.increment();
    readRoundReads.record(reads);
  }

  /** Records a failed leadership confirmation for a batch of STRONG reads. */
  public void readRoundFailed(int reads) {
    readRoundDone(reads);
    readRoundsFailed.increment();
  }

  public void raftLogSynced(long nanos) {
    raftSyncs.record(nanos, TimeUnit.NANOSECONDS);
  }

  public void storeSynced(long nanos) {
    storeSyncs.record(nanos, TimeUnit.NANOSECONDS);
  }

  public SyncTotals raftSyncs() {
    return SyncTotals.of(raftSyncs);
  }

  public SyncTotals storeSyncs() {
    return SyncTotals.of(storeSyncs);
  }

  public void peerHelloFailed() {
    peerHelloFailures.increment();
  }

  /** Registers a gauge once, at startup. {@code value} must be cheap and thread-safe. */
  public void watch(Metric gauge, DoubleSupplier value) {
    if (gauge.kind() != Kind.GAUGE || registry.find(gauge.fullName()).gauge() != null) {
      throw new IllegalArgumentException(gauge + " is not a gauge, or is already registered");
    }
    Gauge.builder(gauge.fullName(), value::getAsDouble).description(gauge.doc()).register(registry);
  }

  /** Registers the source of a gauge that has one value per peer. The set of peers may change. */
  public void watchByPeer(Metric gauge, Supplier<Map<String, Long>> values) {
    labeled.put(multiGauge(gauge), () -> rows("peer", values.get()));
  }

  /** Registers the source of a gauge that has one value per shard. The set of shards may change. */
  public void watchByShard(Metric gauge, Supplier<Map<String, Long>> values) {
    labeled.put(multiGauge(gauge), () -> rows("shard", values.get()));
  }

  /** Registers the source of a gauge that has one value per keyspace. */
  public void watchByKeyspace(Metric gauge, Supplier<Map<String, Long>> values) {
    watchByKeyspace(gauge, values, Long::sum);
  }

  /** Registers a gauge whose keyspaces beyond the label limit are combined with a function. */
  public void watchByKeyspace(
      Metric gauge, Supplier<Map<String, Long>> values, BinaryOperator<Long> combine) {
    // Separate labels, so that idle keyspaces do not use up those of the request metrics.
    KeyspaceLabels own = new KeyspaceLabels();
    labeled.put(
        multiGauge(gauge),
        () -> {
          Map<String, Long> sums = new HashMap<>();
          new TreeMap<>(values.get())
              .forEach((name, value) -> sums.merge(own.of(name), value, combine));
          return rows("keyspace", sums);
        });
  }

  /** Registers the source of a gauge that has one value for each region but this node's. */
  public void watchByRegion(
      Metric gauge, Supplier<String> own, Supplier<Map<String, Double>> values) {
    labeled.put(
        multiGauge(gauge),
        () ->
            values.get().entrySet().stream()
                .<MultiGauge.Row<?>>map(each ->
                    MultiGauge.Row.of(
                        Tags.of("from", own.get(), "to", each.getKey()), each.getValue()))
                .toList());
  }

  /** Registers a counter of bytes between regions, once for each set of labels. */
  public LongAdder newTrafficCounter(String from, String to, String kind) {
    LongAdder bytes = new LongAdder();
    counted.add(bytes);
    FunctionCounter.builder(Metric.REGION_TRAFFIC.fullName(), bytes, LongAdder::sum)
        .description(Metric.REGION_TRAFFIC.doc())
        .tags("from", from, "to", to, "kind", kind)
        .register(registry);
    return bytes;
  }

  private MultiGauge multiGauge(Metric gauge) {
    return MultiGauge.builder(gauge.fullName()).description(gauge.doc()).register(registry);
  }

  /** Registers a counter once, at startup. Its source must be monotonic, cheap and thread-safe. */
  public void count(Metric counter, LongSupplier value) {
    register(counter, value::getAsLong);
  }

  /** Like {@link #count}, for a counter of seconds whose source counts nanoseconds. */
  public void countNanos(Metric counter, LongSupplier nanos) {
    register(counter, () -> nanos.getAsLong() / 1e9);
  }

  private void register(Metric counter, DoubleSupplier value) {
    if (counter.kind() != Kind.COUNTER || registry.find(counter.fullName()).meter() != null) {
      throw new IllegalArgumentException(counter + " is not a counter, or is already registered");
    }
    counted.add(value);
    FunctionCounter.builder(counter.fullName(), value, DoubleSupplier::getAsDouble)
        .description(counter.doc())
        .register(registry);
  }

  /** Returns the request counts since the node started, by keyspace and latency bucket. */
  public List<RequestTotals> requests() {
    return requests.totals();
  }

  public HistoryMeters history() {
    return history;
  }

  public EtcdMeters etcd() {
    return etcd;
  }

  public StalenessMeters staleness() {
    return staleness;
  }

  /** Returns all metrics in the Prometheus text format. */
  public synchronized String scrape() {
    beforeScrape.forEach(Runnable::run);
    labeled.forEach((gauge, rows) -> gauge.register(rows.get(), true));
    return registry.scrape();
  }

  private static List<MultiGauge.Row<?>> rows(String label, Map<String, Long> values) {
    return values.entrySet().stream()
        .<MultiGauge.Row<?>>map(
            each -> MultiGauge.Row.of(Tags.of(label, each.getKey()), each.getValue()))
        .toList();
  }

  @Override
  public void close() {
    registry.close();
  }

  private Counter counter(Metric metric) {
    return Counter.builder(metric.fullName()).description(metric.doc()).register(registry);
  }

  private Timer timer(Metric metric) {
    return Timer.builder(metric.fullName())
        .description(metric.doc())
        .serviceLevelObjectives(RequestMeters.BUCKETS)
        .register(registry);
  }

  private DistributionSummary summary(Metric metric) {
    return DistributionSummary.builder(metric.fullName())
        .description(metric.doc())
        .register(registry);
  }
}
