package io.capstan.client.retry;

import java.util.concurrent.CompletableFuture;

/**
 * The time by which a client's stamps trail the cluster's clock. A TTL in an EVENTUAL keyspace
 * counts from the stamp, so it is extended by that time (quorums.md Q1). Thread-safe.
 */
public interface StampLag {
  boolean isKnown();

  /** Starts a measurement, or joins the one in flight. */
  CompletableFuture<?> measure();

  /** Returns the lag of a new stamp in milliseconds, or 0 if it is unknown or not behind. */
  long lagMillis(long stampMillis);
}
