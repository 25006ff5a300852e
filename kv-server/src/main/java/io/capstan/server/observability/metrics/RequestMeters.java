package io.capstan.server.observability.metrics;

import io.capstan.error.Failure;
import io.capstan.v1.Level;
import io.capstan.v1.Operation.KindCase;
import io.capstan.v1.OperationLatency;
import io.capstan.v1.RequestTotals;
import io.capstan.v1.RequestsWithin;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.distribution.CountAtBucket;
import io.micrometer.core.instrument.distribution.HistogramSnapshot;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/** The request meters, by operation, level and keyspace, created on first use. Thread-safe. */
final class RequestMeters {
  private static final String NONE = "none";
  private static final String LEVEL_PREFIX = "LEVEL_";

  static final Duration[] BUCKETS = {
    Duration.ofMillis(1),
    Duration.ofMillis(2),
    Duration.ofMillis(5),
    Duration.ofMillis(10),
    Duration.ofMillis(20),
    Duration.ofMillis(50),
    Duration.ofMillis(100),
    Duration.ofMillis(500),
    Duration.ofSeconds(2),
    Duration.ofSeconds(10)
  };

  private record Request(KindCase operation, Level level, String keyspaceLabel) {
    Tags tags() {
      return Tags.of(
          "operation", labelOf(operation),
          "level", labelOf(level),
          "keyspace", keyspaceLabel);
    }
  }

  /** The shared meters of one kind of request, and its own recent latencies. */
  private record Series(OfRequest meters, LatencyHistogram recent) {}

  private final MeterRegistry registry;
  private final KeyspaceLabels labels;
  private final Map<Request, OfRequest> meters = new ConcurrentHashMap<>();
  private final Map<RequestKind, Series> active = new ConcurrentHashMap<>();

  RequestMeters(MeterRegistry registry, KeyspaceLabels labels) {
    this.registry = registry;
    this.labels = labels;
  }

  OfRequest of(KindCase operation, Level level, String keyspace) {
    Request request = new Request(operation, level, labels.of(keyspace));
    OfRequest existing = meters.get(request);
    return existing == null ? meters.computeIfAbsent(request, this::register) : existing;
  }

  /** Records {@code count} requests that took the same time. */
  void done(RequestKind kind, long elapsedNanos, int count) {
    Series series = active.get(kind);
    if (series == null) {
      OfRequest shared = of(kind.operation(), kind.level(), kind.keyspace());
      series = active.computeIfAbsent(kind, unused -> new Series(shared, new LatencyHistogram()));
    }
    series.recent().add(elapsedNanos, count);
    for (int i = 0; i < count; i++) {
      series.meters().done(elapsedNanos);
    }
  }

  /**
   * Returns the latencies since they were last cleared. Clearing also forgets the idle kinds. A
   * request that races with that is missing from the latencies, but not from the metrics.
   */
  Map<RequestKind, OperationLatency> latencies(boolean clear) {
    Map<RequestKind, OperationLatency> latencies = new HashMap<>();
    active.forEach((kind, series) -> {
      OperationLatency latency = series.recent().read(clear);
      if (latency.getRequestsCount() > 0) {
        latencies.put(kind, latency);
      } else if (clear) {
        active.remove(kind);
      }
    });
    return latencies;
  }

  /** Returns the totals so far, by keyspace. */
  List<RequestTotals> totals() {
    Map<String, RequestTotals.Builder> totals = new TreeMap<>();
    meters.forEach((request, counted) ->
        counted.addTo(
            totals.computeIfAbsent(
                request.keyspaceLabel(),
                keyspace -> RequestTotals.newBuilder().setKeyspace(keyspace))));
    return totals.values().stream().map(RequestTotals.Builder::build).toList();
  }

  private OfRequest register(Request request) {
    return new OfRequest(registry, request.tags());
  }

  /** The meters for one combination of labels. */
  static final class OfRequest {
    private final Timer duration;
    private final Counter refused;
    private final Counter unknown;
    private final LongAdder errors = new LongAdder();
    private final FinerBuckets finer = new FinerBuckets();

    private OfRequest(MeterRegistry registry, Tags tags) {
      duration =
          Timer.builder(Metric.REQUEST_DURATION.fullName())
              .description(Metric.REQUEST_DURATION.doc())
              .serviceLevelObjectives(BUCKETS)
              .tags(tags)
              .register(registry);
      refused = counter(registry, Metric.REQUEST_REFUSED, tags);
      unknown = counter(registry, Metric.REQUEST_UNKNOWN, tags);
    }

    private void done(long elapsedNanos) {
      duration.record(elapsedNanos, TimeUnit.NANOSECONDS);
      finer.add(elapsedNanos);
    }

    void failed(Failure failure, ClientOutcome outcome, int count) {
      if (outcome == ClientOutcome.FAILED) {
        errors.add(count);
      }
      (failure.definite() ? refused : unknown).increment(count);
    }

    private void addTo(RequestTotals.Builder totals) {
      HistogramSnapshot counted = duration.takeSnapshot();
      totals.setRequests(totals.getRequests() + counted.count());
      totals.setErrors(totals.getErrors() + errors.sum());
      finer.addTo(totals, counted.count());
      CountAtBucket[] buckets = counted.histogramCounts();
      for (int i = 0; i < buckets.length; i++) {
        if (totals.getWithinCount() == i) {
          totals.addWithinBuilder().setMicros((long) buckets[i].bucket(TimeUnit.MICROSECONDS));
        }
        RequestsWithin.Builder within = totals.getWithinBuilder(i);
        within.setRequests(within.getRequests() + (long) buckets[i].count());
      }
    }

    private static Counter counter(MeterRegistry registry, Metric metric, Tags tags) {
      return Counter.builder(metric.fullName())
          .description(metric.doc())
          .tags(tags)
          .register(registry);
    }
  }

  static String labelOf(KindCase operation) {
    return operation == KindCase.KIND_NOT_SET ? NONE : operation.name().toLowerCase(Locale.ROOT);
  }

  private static String labelOf(Level level) {
    return switch (level) {
      case LEVEL_UNSPECIFIED, UNRECOGNIZED -> NONE;
      default -> level.name().substring(LEVEL_PREFIX.length()).toLowerCase(Locale.ROOT);
    };
  }
}
