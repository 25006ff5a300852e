package io.capstan.server.storage;

/**
 * The disk bandwidth that a node's background work shares: scrubs, digests, index builds,
 * snapshots, rebuilds, moves and restores. Thread-safe.
 */
@FunctionalInterface
public interface IoBudget {
  /** A budget that never waits. */
  IoBudget UNLIMITED = bytes -> {};

  /**
   * Blocks until the budget covers the bytes, which the caller is about to move or has just moved.
   * Callers are served in order, so acquire about a megabyte at a time. Never call this on a thread
   * that serves clients, or while holding a lock that such a thread needs.
   */
  void acquire(long bytes) throws InterruptedException;
}
