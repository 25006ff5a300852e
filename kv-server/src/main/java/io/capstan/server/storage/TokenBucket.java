package io.capstan.server.storage;

import io.capstan.runtime.Ticker;
import java.time.Duration;

/** A byte-rate limiter that holds one second's worth of bytes, and starts full. Thread-safe. */
public final class TokenBucket {
  private static final long SECOND_NANOS = Duration.ofSeconds(1).toNanos();

  private final long bytesPerSecond;
  private final Ticker ticker;

  // Guarded by this.
  private long paidUntilNanos;

  public TokenBucket(long bytesPerSecond, Ticker ticker) {
    this.bytesPerSecond = bytesPerSecond;
    this.ticker = ticker;
    this.paidUntilNanos = ticker.nanos() - SECOND_NANOS;
  }

  /** Takes the bytes, on credit if necessary. Returns the nanoseconds that the caller must wait. */
  public synchronized long reserve(long bytes) {
    long now = ticker.nanos();
    long costNanos = (long) ((double) bytes * SECOND_NANOS / bytesPerSecond);
    long debtNanos = Math.max(paidUntilNanos - now, -SECOND_NANOS) + costNanos;
    paidUntilNanos = now + debtNanos;
    return Math.max(0, debtNanos);
  }
}
