package io.capstan.jepsen.nemesis;

import java.time.Duration;

/**
 * The monotonic clock of one node, which can be advanced. The node's wall clock is not affected.
 *
 * <p>Thread safety: not thread-safe.
 */
public interface NodeTime {
  /** Advances the clock by the given amount, effective when the node next reads it. */
  void skip(Duration length);

  /** Returns true if the node has observed all of the skipped time. */
  boolean wasMeasured();
}
