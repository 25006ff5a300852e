package io.capstan.server.observability.resources;

import io.capstan.runtime.Ticker;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.observability.metrics.SyncTotals;
import io.capstan.v1.ResourceSample;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Samples of the last five minutes' resource usage. Thread-safe. */
public final class RecentResources {
  private static final Duration STEP = Duration.ofSeconds(5);
  private static final int SAMPLES = 60;

  /** The counters at one moment, and the current round trips in microseconds, by node id. */
  public record Reading(
      ProcessUsage process, SyncTotals raft, SyncTotals rows, Map<String, Long> roundTrips) {}

  private final Supplier<Reading> source;
  private final Ticker ticker;
  private final long startedNanos;
  private final Deque<ResourceSample> kept = new ArrayDeque<>();
  private volatile Reading last;
  private long lastNanos;

  /** Takes the first reading. Call at node startup, because uptime is measured from here. */
  public RecentResources(Supplier<Reading> source, Ticker ticker) {
    this.source = source;
    this.ticker = ticker;
    this.startedNanos = ticker.nanos();
    this.last = source.get();
    this.lastNanos = startedNanos;
  }

  /** Registers the metrics, which follow the samples. */
  public void watch(Metrics metrics) {
    metrics.countNanos(Metric.PROCESS_CPU, () -> Math.max(0, last.process().cpuNanos()));
    metrics.watch(Metric.PROCESS_CPUS, () -> last.process().cpus());
    metrics.watch(Metric.PROCESS_RESIDENT, () -> orNaN((double) last.process().residentBytes(), 1));
    metrics.watch(Metric.MACHINE_CPU, () -> orNaN(last.process().machineCpu(), 0));
    metrics.watch(Metric.HEAP_LIVE, () -> (double) last.process().heapLiveBytes());
  }

  private static double orNaN(double value, double leastKnown) {
    return value >= leastKnown ? value : Double.NaN;
  }

  /** Stores a sample if the sampling interval has elapsed. Called about once per second. */
  public synchronized void sampleIfDue() {
    long now = ticker.nanos();
    if (now - lastNanos < STEP.toNanos()) {
      return;
    }
    Reading reading = source.get();
    kept.add(
        between(last, reading, now - lastNanos)
            .setUptimeMillis(TimeUnit.NANOSECONDS.toMillis(now - startedNanos))
            .build());
    if (kept.size() > SAMPLES) {
      kept.remove();
    }
    last = reading;
    lastNanos = now;
  }

  /** Returns the samples, oldest first. There are none in the first five seconds. */
  public synchronized List<ResourceSample> all() {
    return List.copyOf(kept);
  }

  private static ResourceSample.Builder between(Reading before, Reading after, long nanos) {
    ProcessUsage was = before.process();
    ProcessUsage is = after.process();
    var sample =
        ResourceSample.newBuilder()
            .setCpus(is.cpus())
            .setGcPauses(share((is.gcPauseMillis() - was.gcPauseMillis()) * 1e6 / nanos))
            .setHeapBytes(is.heapBytes())
            .setHeapLiveBytes(is.heapLiveBytes())
            .setHeapMaxBytes(is.heapMaxBytes())
            .setResidentBytes(is.residentBytes())
            .putAllRoundTripMicros(after.roundTrips());
    if (was.cpuNanos() >= 0 && is.cpuNanos() >= 0) {
      sample.setProcessCpu(share((double) (is.cpuNanos() - was.cpuNanos()) / nanos / is.cpus()));
    }
    if (is.machineCpu() >= 0) {
      sample.setMachineCpu(share(is.machineCpu()));
    }
    after.raft().meanMicrosSince(before.raft()).ifPresent(sample::setSyncMicros);
    after.rows().meanMicrosSince(before.rows()).ifPresent(sample::setEventualSyncMicros);
    return sample;
  }

  private static float share(double value) {
    return (float) Math.max(0, Math.min(1, value));
  }
}
