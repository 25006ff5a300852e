package io.capstan.server.storage;

import io.capstan.runtime.Blocking;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * A byte-rate limiter that holds one second's worth of bytes, and starts full. A new rate also
 * applies to the callers that are already waiting. Thread-safe.
 */
public final class TokenBucket implements IoBudget {
  private static final long SECOND_NANOS = Duration.ofSeconds(1).toNanos();

  /** A rate, and the one that replaces it. */
  private record Rate(long bytesPerSecond, CompletableFuture<Rate> next) {
    /** Converts a wait at this rate into the wait for the same bytes at another. */
    long nanosAt(Rate other, long nanos) {
      return (long) ((double) nanos * bytesPerSecond / other.bytesPerSecond);
    }
  }

  private final Ticker ticker;
  private final Blocking waiting;

  // Guarded by this.
  private Rate rate;
  private long paidUntilNanos;

  public TokenBucket(long bytesPerSecond, Ticker ticker, Blocking waiting) {
    this.ticker = ticker;
    this.waiting = waiting;
    this.rate = new Rate(bytesPerSecond, new CompletableFuture<>());
    this.paidUntilNanos = ticker.nanos() - SECOND_NANOS;
  }

  public synchronized void setRate(long bytesPerSecond) {
    Rate previous = rate;
    rate = new Rate(bytesPerSecond, new CompletableFuture<>());
    long now = ticker.nanos();
    if (paidUntilNanos - now > 0) {
      paidUntilNanos = now + previous.nanosAt(rate, paidUntilNanos - now);
    }
    previous.next.complete(rate);
  }

  @Override
  public void acquire(long bytes) throws InterruptedException {
    Rate current;
    long waitNanos;
    synchronized (this) {
      current = rate;
      waitNanos = reserve(bytes);
    }
    while (waitNanos > 0) {
      long start = ticker.nanos();
      try {
        Rate next = waiting.await(current.next, Duration.ofNanos(waitNanos));
        waitNanos = current.nanosAt(next, waitNanos - (ticker.nanos() - start));
        current = next;
      } catch (TimeoutException | ExecutionException elapsed) {
        return; // The future never fails.
      }
    }
  }

  /** Takes the bytes, on credit if necessary. Returns the nanoseconds that the caller must wait. */
  synchronized long reserve(long bytes) {
    long now = ticker.nanos();
    long costNanos = (long) ((double) bytes * SECOND_NANOS / rate.bytesPerSecond);
    long debtNanos = Math.max(paidUntilNanos - now, -SECOND_NANOS) + costNanos;
    paidUntilNanos = now + debtNanos;
    return Math.max(0, debtNanos);
  }
}
