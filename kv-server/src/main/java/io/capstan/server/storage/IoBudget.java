package io.capstan.server.storage;

import io.capstan.runtime.Ticker;
import java.util.concurrent.TimeUnit;

/**
 * The disk bandwidth that a node's background work shares: scrubs, digests, index builds,
 * snapshots, rebuilds, moves and restores. Thread-safe.
 */
@FunctionalInterface
public interface IoBudget {
  /** A budget that never waits. */
  IoBudget UNLIMITED = bytes -> {};

  /** Returns a budget that permits a burst of one second's worth of bytes. */
  static IoBudget of(long bytesPerSecond, Ticker ticker) {
    TokenBucket bucket = new TokenBucket(bytesPerSecond, ticker);
    return bytes -> TimeUnit.NANOSECONDS.sleep(bucket.reserve(bytes));
  }

  /**
   * Blocks until the budget covers the bytes, which the caller is about to move or has just moved.
   * Callers are served in order, so acquire about a megabyte at a time. Never call this on a thread
   * that serves clients, or while holding a lock that such a thread needs.
   */
  void acquire(long bytes) throws InterruptedException;
}
