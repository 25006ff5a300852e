package io.capstan.server.cluster.usage;

import io.capstan.runtime.Ticker;

/** A budget of work, in bytes, that one task may overdraw. It starts full. Not thread-safe. */
final class WorkBudget {
  private static final double BYTES_PER_NANO = (4 << 20) / 1e9;
  private static final long SAVED_MAX = 256 << 20;

  private final Ticker ticker;
  private double balance = SAVED_MAX;
  private long refilledNanos;

  WorkBudget(Ticker ticker) {
    this.ticker = ticker;
    this.refilledNanos = ticker.nanos();
  }

  boolean isUsedUp() {
    long now = ticker.nanos();
    balance = Math.min(SAVED_MAX, balance + (now - refilledNanos) * BYTES_PER_NANO);
    refilledNanos = now;
    return balance <= 0;
  }

  void spend(long bytes) {
    balance -= bytes;
  }
}
