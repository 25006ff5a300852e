package io.capstan.server.frontend.console;

import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Optional;

/**
 * The liveness check, which fails if the heartbeats of a background task stop. The process counts
 * as live before the first heartbeat, because startup can be slow. Thread-safe.
 */
public final class LivenessCheck {
  /** The heartbeat timeout, which is far longer than any transient pause. */
  public static final Duration SILENCE_MAX = Duration.ofSeconds(30);

  private final Ticker ticker;
  private volatile boolean begun;
  private volatile long lastNanos;

  public LivenessCheck(Ticker ticker) {
    this.ticker = ticker;
  }

  public void beat() {
    lastNanos = ticker.nanos();
    begun = true;
  }

  /** Returns the reason why the process should be restarted, or empty if it is live. */
  public Optional<String> notLive() {
    Duration silence = Duration.ofNanos(ticker.nanos() - lastNanos);
    return begun && silence.compareTo(SILENCE_MAX) > 0
        ? Optional.of("no background task has run for " + silence.toSeconds() + " s")
        : Optional.empty();
  }
}
