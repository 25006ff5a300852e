package io.capstan.server.frontend.http;

import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A deadline that moves several times per request. Postponing it leaves its timer alone, and the
 * timer restarts if it fires early. Confined to the event loop.
 */
final class ConnectionDeadline {
  private final ScheduledExecutorService eventLoop;
  private final Ticker ticker;
  private final Runnable onExpiry;
  private @Nullable Future<?> timer;
  private long timerNanos;
  private long dueNanos;

  ConnectionDeadline(ScheduledExecutorService eventLoop, Ticker ticker, Runnable onExpiry) {
    this.eventLoop = eventLoop;
    this.ticker = ticker;
    this.onExpiry = onExpiry;
  }

  void set(Duration timeout) {
    dueNanos = ticker.nanos() + timeout.toNanos();
    if (timer == null || dueNanos - timerNanos < 0) {
      clear();
      startTimer(timeout.toNanos());
    }
  }

  boolean isSet() {
    return timer != null;
  }

  void clear() {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
  }

  private void startTimer(long delayNanos) {
    timerNanos = dueNanos;
    timer = eventLoop.schedule(this::check, delayNanos, TimeUnit.NANOSECONDS);
  }

  private void check() {
    long left = dueNanos - ticker.nanos();
    if (left > 0) {
      startTimer(left);
    } else {
      timer = null;
      onExpiry.run();
    }
  }
}
