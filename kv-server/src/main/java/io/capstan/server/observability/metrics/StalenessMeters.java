package io.capstan.server.observability.metrics;

import io.capstan.v1.ReadStaleness;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.distribution.CountAtBucket;
import io.micrometer.core.instrument.distribution.HistogramSnapshot;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Histograms of the staleness of reads in EVENTUAL keyspaces, by keyspace. Thread-safe. */
public final class StalenessMeters {
  /** Ages are whole milliseconds, so the first bucket counts the gets that missed no write. */
  private static final Duration[] BUCKETS = {
    Duration.ofNanos(500_000),
    Duration.ofMillis(10),
    Duration.ofMillis(100),
    Duration.ofSeconds(1),
    Duration.ofSeconds(10),
    Duration.ofMinutes(1),
    Duration.ofMinutes(10)
  };

  private final MeterRegistry registry;
  private final KeyspaceLabels labels;
  private final Map<String, Timer> byLabel = new ConcurrentHashMap<>();

  StalenessMeters(MeterRegistry registry, KeyspaceLabels labels) {
    this.registry = registry;
    this.labels = labels;
  }

  /** Records the age of the latest write that a checked read missed, or 0 if it missed none. */
  public void compared(String keyspace, long missedMillis) {
    byLabel
        .computeIfAbsent(labels.of(keyspace), this::register)
        .record(missedMillis, TimeUnit.MILLISECONDS);
  }

  /** Returns the histograms so far, by keyspace. */
  public List<ReadStaleness> totals() {
    return byLabel.entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .map(entry -> totals(entry.getKey(), entry.getValue().takeSnapshot()))
        .toList();
  }

  private static ReadStaleness totals(String label, HistogramSnapshot counted) {
    CountAtBucket[] buckets = counted.histogramCounts();
    var totals =
        ReadStaleness.newBuilder()
            .setKeyspace(label)
            .setReads(counted.count())
            .setLatest((long) buckets[0].count());
    for (int i = 1; i < buckets.length; i++) {
      totals
          .addWithinBuilder()
          .setMillis((long) buckets[i].bucket(TimeUnit.MILLISECONDS))
          .setReads((long) buckets[i].count());
    }
    return totals.build();
  }

  private Timer register(String label) {
    return Timer.builder(Metric.EVENTUAL_STALENESS.fullName())
        .description(Metric.EVENTUAL_STALENESS.doc())
        .serviceLevelObjectives(BUCKETS)
        .tag("keyspace", label)
        .register(registry);
  }
}
