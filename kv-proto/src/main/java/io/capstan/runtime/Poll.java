package io.capstan.runtime;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * A poller for conditions outside this process that offer no callback.
 *
 * @param every the interval between polls
 */
public record Poll(Ticker ticker, Duration every) {
  public static Poll system() {
    return new Poll(Ticker.system(), Duration.ofMillis(100));
  }

  /** Blocks until the condition holds. Returns false on timeout or interruption. */
  public boolean until(Duration limit, BooleanSupplier condition) {
    long start = ticker.nanos();
    while (!condition.getAsBoolean()) {
      if (ticker.nanos() - start >= limit.toNanos() || !pause()) {
        return false;
      }
    }
    return true;
  }

  /**
   * Blocks until the condition holds. Returns false if there is no progress for {@code quiet}, on
   * timeout, or on interruption.
   *
   * @param most the overall timeout
   * @param progress supplies a value that changes whenever progress is made
   */
  public boolean whileMoving(
      Duration quiet, Duration most, Supplier<?> progress, BooleanSupplier condition) {
    long start = ticker.nanos();
    long moved = start;
    Object seen = null;
    while (!condition.getAsBoolean()) {
      Object now = progress.get();
      if (!now.equals(seen)) {
        seen = now;
        moved = ticker.nanos();
      }
      if (ticker.nanos() - moved >= quiet.toNanos()
          || ticker.nanos() - start >= most.toNanos()
          || !pause()) {
        return false;
      }
    }
    return true;
  }

  /** Sleeps for one interval. Returns false if the thread was interrupted. */
  public boolean pause() {
    try {
      TimeUnit.NANOSECONDS.sleep(every.toNanos());
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
