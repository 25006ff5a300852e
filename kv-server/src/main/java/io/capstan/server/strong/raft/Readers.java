package io.capstan.server.strong.raft;

import io.capstan.runtime.Ticker;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * A record of whether a replica serves reads. The leader sends entries and commits promptly only to
 * followers that do. This affects the latency and staleness of reads, but no guarantee.
 * Thread-safe.
 */
public final class Readers {
  private static final long LINGER_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The precision of the last read's time, which spares most reads a write to shared memory. */
  private static final long PRECISION_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Ticker ticker;
  private final BooleanSupplier watched;
  private final Runnable announce;
  private volatile long readNanos;

  /**
   * Creates a record without readers.
   *
   * @param watched tests whether a caller is waiting for changes
   * @param announce notifies the leader of the first read after a quiet period
   */
  public Readers(Ticker ticker, BooleanSupplier watched, Runnable announce) {
    this.ticker = ticker;
    this.watched = watched;
    this.announce = announce;
    this.readNanos = ticker.nanos() - LINGER_NANOS;
  }

  public void recordRead() {
    long now = ticker.nanos();
    long quiet = now - readNanos;
    if (quiet >= PRECISION_NANOS) {
      readNanos = now;
      if (quiet >= LINGER_NANOS) {
        announce.run();
      }
    }
  }

  public boolean arePresent() {
    return ticker.nanos() - readNanos < LINGER_NANOS || watched.getAsBoolean();
  }
}
