package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.cluster.Await;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** The number of events that some watches have received, and their failure. Thread-safe. */
final class EventCount {
  private final LongAdder events = new LongAdder();
  private volatile @Nullable Throwable failure;

  void add(int received) {
    events.add(received);
  }

  void fail(Throwable cause) {
    failure = cause;
  }

  /** Blocks until enough events have arrived, and returns the wait. Throws if a watch failed. */
  Duration await(long expected) {
    Duration waited =
        new Await(Ticker.system(), Duration.ofMillis(2))
            .until(
                () -> "%d events arrive, not %d".formatted(expected, events.sum()),
                FeedBench.TIMEOUT,
                () -> failure != null || events.sum() >= expected);
    if (failure != null) {
      throw new IllegalStateException("a watch failed: " + failure, failure);
    }
    return waited;
  }
}
