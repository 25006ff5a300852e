package io.capstan.server.observability.metrics;

import io.capstan.runtime.Ticker;
import io.capstan.v1.Keyspace;
import io.capstan.v1.OperationLatency;
import io.capstan.v1.RecentLatencies;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The latencies of the last 60 to 75 seconds, by keyspace, operation and level. Unlike the metrics,
 * the window distinguishes all keyspaces, because it forgets the idle ones. Thread-safe.
 */
public final class LatencyWindow {
  private static final Duration STEP = Duration.ofSeconds(15);
  private static final int STEPS = 4;

  private record Step(long beganNanos, Map<RequestKind, OperationLatency> latencies) {}

  private final RequestMeters meters;
  private final Ticker ticker;
  private final Deque<Step> ended = new ArrayDeque<>();
  private long stepBeganNanos;

  LatencyWindow(RequestMeters meters, Ticker ticker) {
    this.meters = meters;
    this.ticker = ticker;
    this.stepBeganNanos = ticker.nanos();
  }

  /** Moves the window if a step has elapsed. Called about once per second. */
  public synchronized void advanceIfDue() {
    long now = ticker.nanos();
    if (now - stepBeganNanos >= STEP.toNanos()) {
      ended.add(new Step(stepBeganNanos, meters.latencies(true)));
      stepBeganNanos = now;
      if (ended.size() > STEPS) {
        ended.remove();
      }
    }
  }

  /** Returns the requests to the given keyspaces, whose options supply the default levels. */
  public synchronized RecentLatencies report(List<Keyspace> keyspaces) {
    Map<RequestKind, OperationLatency> sums = new HashMap<>(meters.latencies(false));
    for (Step step : ended) {
      step.latencies().forEach((kind, latency) -> sums.merge(kind, latency, LatencyWindow::sum));
    }
    long began = ended.isEmpty() ? stepBeganNanos : ended.element().beganNanos();
    var report =
        RecentLatencies.newBuilder()
            .setWindowMillis(TimeUnit.NANOSECONDS.toMillis(ticker.nanos() - began));
    Map<String, Keyspace> byName =
        keyspaces.stream().collect(Collectors.toMap(Keyspace::getName, Function.identity()));
    sums.forEach((kind, latency) -> {
      Keyspace keyspace = byName.get(kind.keyspace());
      if (keyspace != null) {
        report.addOperations(
            latency.toBuilder()
                .setKeyspace(kind.keyspace())
                .setOperation(RequestMeters.labelOf(kind.operation()))
                .setLevel(kind.describeLevel(keyspace)));
      }
    });
    return report.build();
  }

  private static OperationLatency sum(OperationLatency a, OperationLatency b) {
    var sum = a.toBuilder().setTotalMicros(a.getTotalMicros() + b.getTotalMicros());
    b.getRequestsMap()
        .forEach(
            (bound, count) -> sum.putRequests(bound, count + a.getRequestsOrDefault(bound, 0)));
    return sum.build();
  }
}
