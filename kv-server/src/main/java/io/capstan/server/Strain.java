package io.capstan.server;

import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Whether requests of clients have to wait for a thread, found out by a task that does nothing.
 * What is not urgent then makes way for them.
 *
 * <p>Thread safety: safe for use by several threads; {@link #run} is called by one at a time.
 */
final class Strain {
  /** A request takes a millisecond or two when nothing holds it up. */
  private static final long HIGH_NANOS = Duration.ofMillis(10).toNanos();

  /** For how long requests must have been quick before work goes on without a rest. */
  private static final long CALM_NANOS = Duration.ofSeconds(5).toNanos();

  /** How much longer than the work the rest after it is. */
  private static final int REST = 3;

  /** The same while requests have to wait all the time: little work then takes a little time. */
  private static final int REST_MAX = 20;

  private static final Duration STEP = Duration.ofMillis(5);
  private static final long NOT_WAITING = Long.MIN_VALUE;

  private final Executor workers;
  private final Ticker ticker;
  private final AtomicLong waitingSince = new AtomicLong(NOT_WAITING);
  private volatile long waitedNanos;
  private volatile long highAt;

  /**
   * Knows nothing yet.
   *
   * @param workers who carry out the requests of clients
   */
  Strain(Executor workers, Ticker ticker) {
    this.workers = workers;
    this.ticker = ticker;
    this.highAt = ticker.nanos() - CALM_NANOS;
  }

  /** Sends a task. Called at intervals. */
  void run() {
    long now = ticker.nanos();
    if (isHigh()) {
      highAt = now;
    }
    if (waitingSince.compareAndSet(NOT_WAITING, now)) {
      workers.execute(
          () -> {
            waitedNanos = ticker.nanos() - now;
            waitingSince.set(NOT_WAITING);
          });
    }
  }

  /** Whether the last task waited for long, or the present one does. */
  boolean isHigh() {
    long since = waitingSince.get();
    return waitedNanos > HIGH_NANOS
        || (since != NOT_WAITING && ticker.nanos() - since > HIGH_NANOS);
  }

  /**
   * Rests after a piece of work, as long as requests have had to wait lately: they get most of the
   * time then, and the work is still done in the end.
   *
   * @param startedNanos when the piece was begun, by this object's ticker
   * @param limit no rest is longer
   * @return false when the thread was interrupted
   */
  boolean makeWay(long startedNanos, Duration limit) {

    long end = ticker.nanos();
    long worked = end - startedNanos;
    long rest = REST * worked;
    Duration longest = Duration.ofNanos(Math.min(limit.toNanos(), REST_MAX * worked));
    var unused =
        new Poll(ticker, STEP)
            .until(longest, () -> isCalm() || (!isHigh() && ticker.nanos() - end >= rest));
    return !Thread.currentThread().isInterrupted();
  }

  /** Whether no request has had to wait lately. */
  boolean isCalm() {
    return !isHigh() && ticker.nanos() - highAt >= CALM_NANOS;
  }
}
