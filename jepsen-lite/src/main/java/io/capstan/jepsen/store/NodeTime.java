package io.capstan.jepsen.store;

import java.time.Duration;

/** A node's monotonic clock, which can be advanced without its wall clock. Not thread-safe. */
public interface NodeTime {
  /** Advances the clock by the given amount, effective when the node next reads it. */
  void skip(Duration length);

  /** Returns true if the node has observed all of the skipped time. */
  boolean wasMeasured();
}
