package io.capstan.server.eventual.antientropy;

import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.quorum.PeerTimeout;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * A byte-rate limiter shared by a node's anti-entropy and rebuild. The size of a response is known
 * only afterward, so each step waits for the bytes that it has already transferred. Thread-safe;
 * blocks the calling thread.
 */
public final class RepairBudget implements SliceComparison.Pace {
  private static final long SECOND_NANOS = Duration.ofSeconds(1).toNanos();

  private final long bytesPerSecond;
  private final LongSupplier transferredBytes;
  private final Ticker ticker;
  private final PeerTimeout timeout;

  // Guarded by this.
  private long chargedBytes;
  private long paidUntilNanos;

  /**
   * Creates a limiter that starts with its maximum burst of one second's worth of bytes.
   *
   * @param transferredBytes supplies the total number of bytes transferred so far
   */
  public RepairBudget(
      long bytesPerSecond, LongSupplier transferredBytes, Ticker ticker, PeerTimeout timeout) {
    this.bytesPerSecond = bytesPerSecond;
    this.transferredBytes = transferredBytes;
    this.ticker = ticker;
    this.timeout = timeout;
    this.paidUntilNanos = ticker.nanos() - SECOND_NANOS;
  }

  @Override
  public void afterPage() throws InterruptedException {
    long debtNanos = charge();
    if (debtNanos > 0) {
      timeout.pause(Duration.ofNanos(debtNanos));
    }
  }

  private synchronized long charge() {
    long now = ticker.nanos();
    long bytes = transferredBytes.getAsLong() - chargedBytes;
    chargedBytes += bytes;
    long costNanos = (long) ((double) bytes * SECOND_NANOS / bytesPerSecond);
    long debtNanos = Math.max(paidUntilNanos - now, -SECOND_NANOS) + costNanos;
    paidUntilNanos = now + debtNanos;
    return debtNanos;
  }
}
