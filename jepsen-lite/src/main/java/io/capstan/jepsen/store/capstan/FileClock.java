package io.capstan.jepsen.store.capstan;

import io.capstan.jepsen.store.NodeClock;
import java.time.Duration;
import java.util.Optional;

/**
 * The clock of a server that runs with the fault {@code clock=FILE}. The file contains the offset
 * in milliseconds, and the server reports its skew as a metric.
 */
record FileClock(FaultFile file, NodeMetrics metrics) implements NodeClock {
  @Override
  public void set(Duration offset) {
    file.write(Long.toString(offset.toMillis()));
  }

  @Override
  public Optional<Duration> observed() {
    return metrics.value("capstan_clock_skew_millis").map(Duration::ofMillis);
  }
}
