package io.capstan.server.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Meter.MeterProvider;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.util.concurrent.TimeUnit;

/** Counters and latency histograms of the etcd API, by method. Thread-safe. */
public final class EtcdMeters {
  private final MeterProvider<Counter> calls;
  private final MeterProvider<Timer> durations;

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
    calls.withTags("method", method, "code", code).increment();
  }

  public void recordDuration(String method, long elapsedNanos) {
    durations.withTag("method", method).record(elapsedNanos, TimeUnit.NANOSECONDS);
  }
}
