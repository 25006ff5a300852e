package io.capstan.server.scheduling;

import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * An executor that samples the queuing delay of the tasks that it passes to the worker pool.
 * Background work uses the delay to yield to client requests. Thread-safe.
 */
public final class WorkerLagProbe implements Executor {
  /** The queuing delay above which load is high. An undelayed request takes 1 to 2 ms. */
  private static final long HIGH_NANOS = Duration.ofMillis(10).toNanos();

  /** The time for which the delay must stay low before background work stops pausing. */
  private static final long CALM_NANOS = Duration.ofSeconds(5).toNanos();

  /** Ratio of a pause to the work before it. */
  private static final int PAUSE_RATIO = 3;

  /** Maximum ratio of pause to work under sustained load, so that small jobs finish quickly. */
  private static final int PAUSE_RATIO_MAX = 20;

  /** The minimum time between samples. A sample is valid for twice as long. */
  static final long SAMPLE_NANOS = Duration.ofMillis(50).toNanos();

  private static final Duration STEP = Duration.ofMillis(5);
  private static final long NOT_WAITING = Long.MIN_VALUE;

  private final Executor workers;
  private final Ticker ticker;
  private final AtomicLong waitingSince = new AtomicLong(NOT_WAITING);
  private volatile long waitedNanos;
  private volatile long highAt;
  private volatile long sampledAt;

  /** Creates a probe for {@code workers}, the executor of client requests. */
  public WorkerLagProbe(Executor workers, Ticker ticker) {
    this.workers = workers;
    this.ticker = ticker;
    this.highAt = ticker.nanos() - CALM_NANOS;
    this.sampledAt = highAt;
  }

  @Override
  public void execute(Runnable task) {
    long now = ticker.nanos();
    if (now - sampledAt < SAMPLE_NANOS || !waitingSince.compareAndSet(NOT_WAITING, now)) {
      workers.execute(task);
      return;
    }
    sampledAt = now;
    workers.execute(() -> {
      recordDelay(now);
      task.run();
    });
  }

  private void recordDelay(long submittedNanos) {
    long now = ticker.nanos();
    waitedNanos = now - submittedNanos;
    if (waitedNanos > HIGH_NANOS) {
      highAt = now;
    }
    waitingSince.set(NOT_WAITING);
  }

  /** Returns true if the latest or the pending sample has waited longer than the threshold. */
  public boolean isHigh() {
    long since = waitingSince.get();
    return (waitedNanos > HIGH_NANOS && ticker.nanos() - highAt < 2 * SAMPLE_NANOS)
        || (since != NOT_WAITING && ticker.nanos() - since > HIGH_NANOS);
  }

  /**
   * Pauses after a unit of background work if requests have recently been delayed. Requests then
   * get most of the time, while the background work still makes progress.
   *
   * @param startedNanos when the unit of work started, by this object's ticker
   * @param limit the maximum pause
   * @return false if the thread was interrupted
   */
  public boolean yieldToRequests(long startedNanos, Duration limit) {

    long end = ticker.nanos();
    long worked = end - startedNanos;
    long pauseNanos = PAUSE_RATIO * worked;
    Duration longest = Duration.ofNanos(Math.min(limit.toNanos(), PAUSE_RATIO_MAX * worked));
    var unused =
        new Poll(ticker, STEP)
            .until(longest, () -> isCalm() || (!isHigh() && ticker.nanos() - end >= pauseNanos));
    return !Thread.currentThread().isInterrupted();
  }

  /** Returns true if the queuing delay has not been high recently. */
  public boolean isCalm() {
    return !isHigh() && ticker.nanos() - highAt >= CALM_NANOS;
  }
}
