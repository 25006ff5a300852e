package io.capstan.client.fake;

import io.capstan.client.CapstanClient;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** A clock that stands still until a test advances it. */
public final class FakeTicker implements Ticker {
  private final AtomicLong nanos = new AtomicLong(1_000_000_000L);
  private volatile long nanosPerReading;

  @Override
  public long nanos() {
    return nanos.addAndGet(nanosPerReading);
  }

  /**
   * Builds a client on this clock, and blocks until it has a cluster view. The clock runs until
   * then, because the fetch has a real-time limit and is retried only after a backoff.
   */
  public CapstanClient open(CapstanClient.Builder builder) {
    CapstanClient client = builder.ticker(this).build();
    nanosPerReading = Duration.ofMillis(1).toNanos();
    var unused = client.cluster().toCompletableFuture().join();
    nanosPerReading = 0;
    return client;
  }

  public void advance(Duration by) {
    nanos.addAndGet(by.toNanos());
  }
}
