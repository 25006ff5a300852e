package io.capstan.jepsen.nemesis;

import java.time.Duration;
import java.util.Optional;

/**
 * The adjustable wall clock of one node. The node's monotonic clock is not affected.
 *
 * <p>Thread safety: safe for concurrent use.
 */
public interface NodeClock {
  /**
   * Steps the clock.
   *
   * @param offset the offset from the machine's clock; positive is ahead
   */
  void set(Duration offset);

  /**
   * Returns how far the node reports being ahead of its peers, or empty if it does not report it.
   */
  Optional<Duration> observed();
}
