package io.capstan.internal.sdk.recipe;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The threads of one client that wait for the same {@link LockRows}. They queue in order, and only
 * the first one polls. Thread-safe.
 */
public final class LockPollers {
  private static final long PAUSE_NANOS_MIN = MILLISECONDS.toNanos(25);
  private static final long PAUSE_NANOS_MAX = MILLISECONDS.toNanos(250);
  private static final RandomGenerator RANDOM = Randoms.system();

  private final Semaphore head = new Semaphore(1, /* fair= */ true);
  private final Semaphore releases = new Semaphore(0);

  /**
   * Blocks until {@code attempt} returns a result or the ticker reaches {@code endNanos}. It makes
   * at least one attempt, so that a free lock is always acquired.
   */
  public <T> Optional<T> await(long endNanos, Supplier<Optional<T>> attempt)
      throws InterruptedException {
    if (!head.tryAcquire(endNanos - Ticker.system().nanos(), NANOSECONDS)) {
      return attempt.get();
    }
    try {
      return poll(endNanos, releases, attempt);
    } finally {
      head.release();
    }
  }

  /** Like {@link #await}, but for an observer, which does not queue. */
  public static <T> Optional<T> observe(long endNanos, Supplier<Optional<T>> attempt)
      throws InterruptedException {
    return poll(endNanos, new Semaphore(0), attempt);
  }

  private static <T> Optional<T> poll(
      long endNanos, Semaphore wakeUps, Supplier<Optional<T>> attempt) throws InterruptedException {
    long pause = PAUSE_NANOS_MIN;
    while (true) {
      wakeUps.drainPermits();
      Optional<T> result = attempt.get();
      long left = endNanos - Ticker.system().nanos();
      if (result.isPresent() || left <= 0) {
        return result;
      }
      long jittered = RANDOM.nextLong(pause / 2, pause);
      boolean woken = wakeUps.tryAcquire(Math.min(left, jittered), NANOSECONDS);
      pause = woken ? PAUSE_NANOS_MIN : Math.min(2 * pause, PAUSE_NANOS_MAX);
    }
  }

  /** Ends the polling thread's pause, because this client has released the lock. */
  void wake() {
    releases.release();
  }
}
