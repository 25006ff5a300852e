package io.capstan.server.observability.metrics;

import io.capstan.runtime.Ticker;
import io.capstan.v1.RequestSample;
import io.capstan.v1.RequestTotals;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Samples of the last few minutes' request totals, for newly connected observers. Thread-safe. */
public final class RecentRequests {
  private static final Duration STEP = Duration.ofSeconds(5);
  private static final int SAMPLES = 61;

  private final Supplier<List<RequestTotals>> totals;
  private final Ticker ticker;
  private final long startedNanos;
  private final Deque<RequestSample> kept = new ArrayDeque<>();

  /** Creates an empty history. Call at node startup, because uptime is measured from here. */
  public RecentRequests(Supplier<List<RequestTotals>> totals, Ticker ticker) {
    this.totals = totals;
    this.ticker = ticker;
    this.startedNanos = ticker.nanos();
  }

  /** Stores a sample if the sampling interval has elapsed. Called about once per second. */
  public synchronized void sampleIfDue() {
    RequestSample last = kept.peekLast();
    if (last == null || uptimeMillis() - last.getUptimeMillis() >= STEP.toMillis()) {
      kept.add(now());
      if (kept.size() > SAMPLES) {
        kept.remove();
      }
    }
  }

  public RequestSample now() {
    return RequestSample.newBuilder()
        .setUptimeMillis(uptimeMillis())
        .addAllTotals(totals.get())
        .build();
  }

  /** Returns the stored samples, oldest first, followed by a current one. */
  public synchronized List<RequestSample> all() {
    return Stream.concat(kept.stream(), Stream.of(now())).toList();
  }

  private long uptimeMillis() {
    return Duration.ofNanos(ticker.nanos() - startedNanos).toMillis();
  }
}
