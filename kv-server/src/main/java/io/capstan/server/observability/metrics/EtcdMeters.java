package io.capstan.server.observability.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Meter.MeterProvider;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Counters and latency histograms of the etcd API, by method. Thread-safe. */
public final class EtcdMeters {
  private final MeterProvider<Counter> calls;
  private final MeterProvider<Timer> durations;

  // A lookup in the registry builds and sorts the tags, which is too slow for every call.
  private final Map<List<String>, Counter> counters = new ConcurrentHashMap<>();
  private final Map<String, Timer> timers = new ConcurrentHashMap<>();

  EtcdMeters(MeterRegistry registry) {
    calls =
        Counter.builder(Metric.ETCD_CALLS.fullName())
            .description(Metric.ETCD_CALLS.doc())
            .withRegistry(registry);
    durations =
        Timer.builder(Metric.ETCD_DURATION.fullName())
            .description(Metric.ETCD_DURATION.doc())
            .serviceLevelObjectives(RequestMeters.BUCKETS)
            .withRegistry(registry);
  }

  /** Counts a call or stream that ended with the given gRPC status code. */
  public void completed(String method, String code) {
    counters
        .computeIfAbsent(
            List.of(method, code), unused -> calls.withTags("method", method, "code", code))
        .increment();
  }

  public void recordDuration(String method, long elapsedNanos) {
    timers
        .computeIfAbsent(method, unused -> durations.withTag("method", method))
        .record(elapsedNanos, TimeUnit.NANOSECONDS);
  }
}
