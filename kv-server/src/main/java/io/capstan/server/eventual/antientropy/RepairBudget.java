package io.capstan.server.eventual.antientropy;

import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.storage.TokenBucket;
import java.util.function.LongSupplier;

/**
 * A byte-rate limiter shared by a node's anti-entropy and rebuild. The size of a response is known
 * only afterward, so each step waits for the bytes that it has already transferred. Thread-safe;
 * blocks the calling thread.
 */
public final class RepairBudget implements SliceComparison.Pace {
  private final TokenBucket bucket;
  private final LongSupplier transferredBytes;

  // Guarded by this.
  private long chargedBytes;

  /**
   * Creates a limiter that starts with its maximum burst of one second's worth of bytes.
   *
   * @param transferredBytes supplies the total number of bytes transferred so far
   */
  public RepairBudget(
      long bytesPerSecond, LongSupplier transferredBytes, Ticker ticker, PeerTimeout timeout) {
    this.bucket = new TokenBucket(bytesPerSecond, ticker, timeout.waiting());
    this.transferredBytes = transferredBytes;
  }

  /** Changes the rate, also for the steps that are waiting. */
  public void setRate(long bytesPerSecond) {
    bucket.setRate(bytesPerSecond);
  }

  @Override
  public void afterPage() throws InterruptedException {
    bucket.acquire(takeUnchargedBytes());
  }

  private synchronized long takeUnchargedBytes() {
    long bytes = transferredBytes.getAsLong() - chargedBytes;
    chargedBytes += bytes;
    return bytes;
  }
}
