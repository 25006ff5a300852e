package io.capstan.server.observability.metrics;

import io.micrometer.core.instrument.Timer;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/** The number and total duration of the disk syncs of one kind since the node started. */
public record SyncTotals(long count, long micros) {
  static SyncTotals of(Timer syncs) {
    return new SyncTotals(syncs.count(), (long) syncs.totalTime(TimeUnit.MICROSECONDS));
  }

  /** Returns the mean duration of the later syncs, or empty if there were none. */
  public OptionalLong meanMicrosSince(SyncTotals earlier) {
    return count > earlier.count
        ? OptionalLong.of((micros - earlier.micros) / (count - earlier.count))
        : OptionalLong.empty();
  }
}
