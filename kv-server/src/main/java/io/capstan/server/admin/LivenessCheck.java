package io.capstan.server.admin;

import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Optional;

/**
 * The liveness check of the process. A background task records a periodic heartbeat, and the
 * process should be restarted if the heartbeats stop for too long.
 *
 * <p>The process counts as live before the first heartbeat, because startup can be slow.
 *
 * <p>Thread safety: safe for concurrent use.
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

  /** Records a heartbeat. */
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
