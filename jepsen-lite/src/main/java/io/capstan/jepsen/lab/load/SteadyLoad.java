package io.capstan.jepsen.lab.load;

import io.capstan.client.bench.LatencyRecorder;
import io.capstan.client.bench.OpenLoop;
import io.capstan.client.bench.Tally;
import io.capstan.client.bench.Workload;
import io.capstan.jepsen.cluster.LoadDriver;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * An {@link OpenLoop} for labs, which must account for every request. It continues after any
 * failure, includes failed requests in the latencies, and counts each request in the window in
 * which it was sent. Not thread-safe.
 */
public final class SteadyLoad implements AutoCloseable {
  /** Requests that fall due within this interval are sent together. */
  private static final Duration STEP = Duration.ofMillis(1);

  private final LongFunction<CompletionStage<?>> requests;
  private final OpenLoop loop;
  private final AtomicLong nextNumber = new AtomicLong();
  private final LoadDriver driver = new LoadDriver("lab-steady-load");
  private final AtomicLong failures = new AtomicLong();
  private Tally tally;
  private volatile Counts window = new Counts();

  /** The counters for the requests sent during one measurement window. */
  public static final class Counts {
    private final AtomicLong due = new AtomicLong();
    private final AtomicLong served = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private volatile String firstFailure = ""; // any one of concurrent failures

    private void recordOutcome(@Nullable Throwable failure) {
      if (failure == null) {
        served.incrementAndGet();
      } else {
        firstFailure = firstFailure.isEmpty() ? "" + failure.getMessage() : firstFailure;
        failed.incrementAndGet();
      }
    }

    /** Returns the number of requests sent. */
    public long due() {
      return due.get();
    }

    /** Returns the number of requests that have succeeded so far. */
    public long served() {
      return served.get();
    }

    /** Returns the message of the first failure, or an empty string if none failed. */
    public String firstFailure() {
      return firstFailure;
    }

    /** Waits for all requests to complete. Any still in flight at the limit count as not served. */
    public void awaitResponses(Duration limit) {
      boolean unused = Poll.system().until(limit, () -> served.get() + failed.get() == due.get());
    }
  }

  /** Starts a load that uses the workloads round-robin. */
  public SteadyLoad(List<Workload> workloads, double perSecond, Ticker ticker) {
    this(roundRobin(workloads), perSecond, ticker);
  }

  /** Starts a load in which {@code requests} sends the request with a given zero-based number. */
  public SteadyLoad(LongFunction<CompletionStage<?>> requests, double perSecond, Ticker ticker) {
    this.requests = requests;
    this.loop = new OpenLoop(this::send, perSecond, Integer.MAX_VALUE, ticker);
    this.tally = loop.newTally();
    driver.startClosedLoop(STEP, step -> loop.startDue());
  }

  /** Returns requests that use the workloads round-robin. */
  public static LongFunction<CompletionStage<?>> roundRobin(List<Workload> workloads) {
    return number -> workloads.get((int) (number % workloads.size())).next();
  }

  /** Sends the next request. The returned stage succeeds even if the request fails. */
  private CompletionStage<?> send() {
    Counts sentIn = window;
    sentIn.due.incrementAndGet();
    var ended = new CompletableFuture<Boolean>();
    Futures.onCompletion(
        requests.apply(nextNumber.getAndIncrement()),
        (response, failure) -> {
          ended.complete(true);
          if (failure != null) {
            failures.incrementAndGet();
          }
          sentIn.recordOutcome(failure);
        });
    return ended;
  }

  /** Starts a new measurement window and returns its counters. */
  public Counts startWindow() {
    Counts begun = new Counts();
    window = begun;
    return begun;
  }

  public Counts currentWindow() {
    return window;
  }

  /** Returns the latencies recorded since the previous call. */
  public LatencyRecorder takeLatencies() {
    LatencyRecorder taken = tally.latencies();
    tally = loop.newTally();
    return taken;
  }

  /** Returns the number of requests that were refused or whose outcome is unknown. */
  public long failures() {
    return failures.get();
  }

  @Override
  public void close() {
    driver.stop();
  }
}
