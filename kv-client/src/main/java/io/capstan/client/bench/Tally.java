package io.capstan.client.bench;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * The results of the operations in one period. Failures are counted by error code and excluded from
 * the latencies. Thread-safe.
 */
public final class Tally {
  private final LatencyRecorder latencies = new LatencyRecorder();
  private final Map<Failure, LongAdder> failures = new ConcurrentHashMap<>();
  private final Recorder recent = new Recorder(LatencyRecorder.DIGITS);
  private final AtomicLong recentFailures = new AtomicLong();

  void succeeded(long nanos) {
    latencies.record(nanos);
    recent.recordValue(Math.max(0, nanos));
  }

  void failed(Throwable thrown) {
    failures.computeIfAbsent(failure(thrown), failure -> new LongAdder()).increment();
    recentFailures.incrementAndGet();
  }

  /** Returns the statistics since the previous call, which was {@code nanos} ago. */
  Interval takeInterval(long nanos) {
    Histogram ended = recent.getIntervalHistogram();
    return new Interval(
        nanos / 1e9,
        ended.getTotalCount(),
        recentFailures.getAndSet(0),
        ended.getValueAtPercentile(50) / 1e6,
        ended.getValueAtPercentile(99) / 1e6,
        ended.getMaxValue() / 1e6);
  }

  public LatencyRecorder latencies() {
    return latencies;
  }

  /** Returns the failure counts, in the declaration order of the error codes. */
  public Map<Failure, Long> failures() {
    Map<Failure, Long> counts = new TreeMap<>();
    failures.forEach((failure, count) -> counts.put(failure, count.sum()));
    return counts;
  }

  private static Failure failure(Throwable thrown) {
    return Futures.unwrap(thrown) instanceof CapstanException refused
        ? refused.failure()
        : Failure.INTERNAL;
  }
}
