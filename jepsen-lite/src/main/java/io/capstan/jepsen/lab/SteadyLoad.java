package io.capstan.jepsen.lab;

import io.capstan.client.bench.LatencyRecorder;
import io.capstan.client.bench.Workload;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Requests at a fixed rate, however slow the answers are: each is due at its time, and its latency
 * counts from then. So the clients that would have waited are not forgotten.
 *
 * <p>Thread safety: for one thread.
 */
final class SteadyLoad implements AutoCloseable {
  private static final Duration STEP = Duration.ofMillis(1);
  private static final double NANOS = 1e9;

  private final LongFunction<CompletionStage<?>> requests;
  private final double perSecond;
  private final Ticker ticker;
  private final Thread sender;
  private final AtomicLong failures = new AtomicLong();
  private volatile LatencyRecorder latencies = new LatencyRecorder();
  private volatile Stretch stretch = new Stretch();
  private volatile boolean stopped;

  /** The requests that are due in one stretch of time. */
  static final class Stretch {
    private final AtomicLong due = new AtomicLong();
    private final AtomicLong served = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private volatile String firstFailure = ""; // of several at a time, any

    private void ended(@Nullable Throwable failure) {
      if (failure == null) {
        served.incrementAndGet();
      } else {
        firstFailure = firstFailure.isEmpty() ? "" + failure.getMessage() : firstFailure;
        failed.incrementAndGet();
      }
    }

    /** How many there were. */
    long due() {
      return due.get();
    }

    /** How many were carried out, of those that have ended. */
    long served() {
      return served.get();
    }

    /** Why the first failed that did; empty: none did. */
    String firstFailure() {
      return firstFailure;
    }

    /** Waits until all have ended; who has not by then counts as not served. */
    void awaitAnswers(Duration limit) {
      boolean unused = Poll.system().until(limit, () -> served.get() + failed.get() == due.get());
    }
  }

  /**
   * Starts it.
   *
   * @param workloads take turns
   */
  SteadyLoad(List<Workload> workloads, double perSecond, Ticker ticker) {
    this(number -> workloads.get((int) (number % workloads.size())).next(), perSecond, ticker);
  }

  /**
   * The same with other requests.
   *
   * @param requests starts the one of a number, from 0 on
   */
  SteadyLoad(LongFunction<CompletionStage<?>> requests, double perSecond, Ticker ticker) {
    this.requests = requests;
    this.perSecond = perSecond;
    this.ticker = ticker;
    this.sender = Threads.start("lab-steady-load", this::send);
  }

  private void send() {
    Poll poll = new Poll(ticker, STEP);
    long start = ticker.nanos();
    long sent = 0;
    while (!stopped && poll.pause()) {
      long lastDue = (long) ((ticker.nanos() - start) / NANOS * perSecond);
      for (; sent <= lastDue; sent++) {
        request(start + (long) (sent / perSecond * NANOS), sent);
      }
    }
  }

  private void request(long dueNanos, long number) {
    Stretch now = stretch;
    now.due.incrementAndGet();
    var unused =
        requests
            .apply(number)
            .whenComplete(
                (answer, failure) -> {
                  latencies.record(ticker.nanos() - dueNanos);
                  now.ended(failure);
                  if (failure != null) {
                    failures.incrementAndGet();
                  }
                });
  }

  /** Begins another stretch of time. */
  Stretch begin() {
    Stretch begun = new Stretch();
    stretch = begun;
    return begun;
  }

  /** The latencies since the last call. */
  LatencyRecorder take() {
    LatencyRecorder taken = latencies;
    latencies = new LatencyRecorder();
    return taken;
  }

  /** Requests that were refused, or whose outcome is unknown. */
  long failures() {
    return failures.get();
  }

  @Override
  public void close() throws InterruptedException {
    stopped = true;
    sender.join();
  }
}
