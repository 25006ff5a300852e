package io.capstan.server.clock;

import io.capstan.error.CapstanException;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The clock by which a replica discards expired values (tombstones.md Q4). Discarding cannot be
 * undone, so a time counts only after both this node and another one have passed it. One wrong
 * clock therefore never discards a live value. Thread-safe.
 */
public final class ExpiryClock {
  private final LongSupplier own;
  private final PeerClocks peers;
  private final long marginMillis;

  /**
   * Creates the clock.
   *
   * @param own supplies this node's time; throws if it disagrees with most nodes
   * @param skewMax the maximum offset of a serving node's clock from those of most nodes
   * @param jumpDelay how long nothing is discarded after this node's clock has jumped, because a
   *     wrong time source makes all clocks jump together
   */
  public ExpiryClock(
      LongSupplier own, PeerClocks peers, Duration skewMax, Duration jumpDelay, Ticker ticker) {
    // The clocks of two serving nodes differ by at most twice the limit.
    Duration margin = skewMax.multipliedBy(2);
    this.own = new SteadyClock(own, margin, Duration.ZERO, jumpDelay, ticker);
    this.peers = peers;
    this.marginMillis = margin.toMillis();
  }

  /**
   * Returns a time that every serving node has passed, or 0 if this node's clock is not trusted or
   * no other node confirms it.
   */
  public long expiredMillis() {
    try {
      long confirmed = Math.min(own.getAsLong(), peers.latestPolledMillis().orElse(0));
      return Math.max(0, confirmed - marginMillis);
    } catch (CapstanException e) {
      return 0; // A separate metric reports the skew.
    }
  }
}
