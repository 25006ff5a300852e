package io.capstan.client.bench;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * An open-loop load generator that starts operations at a fixed rate, regardless of response times.
 * Latency is measured from when an operation was due, so a stall shows in every operation that it
 * delayed. This avoids coordinated omission (Tene, <em>How NOT to Measure Latency</em>, 2013).
 *
 * <p>Thread-safe. Operations start on the loop's own thread.
 */
public final class OpenLoop extends Loop {
  /** At high rates, operations that fall due within this interval start together. */
  private static final long PAUSE_NANOS_MIN = 200_000;

  private static final long PAUSE_NANOS_MAX = 10_000_000;

  private final Supplier<CompletionStage<?>> operations;
  private final double nanosApart;
  private final int inFlightMax;
  private final AtomicInteger inFlight = new AtomicInteger();
  private final CountDownLatch idle = new CountDownLatch(1);
  private final long beganNanos;
  private final AtomicLong started = new AtomicLong();

  /**
   * Creates a loop whose first operation is due now.
   *
   * @param inFlightMax the limit on operations in flight; further operations wait, and the wait
   *     counts toward their latency
   */
  public OpenLoop(
      Supplier<CompletionStage<?>> operations, double perSecond, int inFlightMax, Ticker ticker) {
    super(ticker);
    this.operations = operations;
    this.nanosApart = 1e9 / perSecond;
    this.inFlightMax = inFlightMax;
    this.beganNanos = ticker.nanos();
  }

  @Override
  public void start() {
    var unused = Threads.start("capstan-bench-rate", this::run);
  }

  @Override
  public boolean awaitIdle(long millis) throws InterruptedException {
    return idle.await(millis, TimeUnit.MILLISECONDS);
  }

  @Override
  long backlog() {
    long due = (long) ((ticker.nanos() - beganNanos) / nanosApart) + 1;
    return Math.max(0, due - started.get());
  }

  private void run() {
    try {
      while (isRunning()) {
        startDue();
        long untilNext = dueNanos(started.get()) - ticker.nanos();
        LockSupport.parkNanos(Math.min(PAUSE_NANOS_MAX, Math.max(PAUSE_NANOS_MIN, untilNext)));
      }
      while (inFlight.get() > 0) {
        LockSupport.parkNanos(PAUSE_NANOS_MAX);
      }
    } finally {
      idle.countDown();
    }
  }

  /**
   * Starts the operations that are due. Instead of calling {@link #start}, a caller may call this
   * method periodically from one thread of its own.
   */
  public void startDue() {
    long now = ticker.nanos();
    while (isRunning() && dueNanos(started.get()) - now <= 0 && inFlight.get() < inFlightMax) {
      long due = dueNanos(started.getAndIncrement());
      inFlight.incrementAndGet();
      Futures.onCompletion(
          operations.get(),
          (result, failure) -> {
            count(due, failure);
            inFlight.decrementAndGet();
          });
    }
  }

  private long dueNanos(long number) {
    return beganNanos + (long) (number * nanosApart);
  }
}
