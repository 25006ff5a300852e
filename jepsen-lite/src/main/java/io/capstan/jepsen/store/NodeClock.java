package io.capstan.jepsen.store;

import java.time.Duration;
import java.util.Optional;

/** The adjustable wall clock of one node. Its monotonic clock is not affected. Thread-safe. */
public interface NodeClock {
  /** Steps the clock to an offset from the machine's clock. A positive offset is ahead. */
  void set(Duration offset);

  /** Returns how far the node reports being ahead of its peers, or empty if it does not say. */
  Optional<Duration> observed();
}
