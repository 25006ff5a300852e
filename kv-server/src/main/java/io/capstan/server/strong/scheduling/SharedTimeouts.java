package io.capstan.server.strong.scheduling;

import io.capstan.runtime.Ticker;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Timeouts that share one scheduled task, for callers that usually cancel them.
 *
 * <p>Scheduling a short timeout wakes the timer thread. Here, canceling leaves the shared task in
 * place, so that setting a later alarm needs no scheduling. Each run of the task visits every alarm
 * that is set, which suits a few alarms per shard. Thread-safe.
 */
public final class SharedTimeouts {
  private static final Logger LOG = LoggerFactory.getLogger(SharedTimeouts.class);

  private final Ticker ticker;
  private final ScheduledExecutorService timers;

  // Guarded by this.
  private final Set<Alarm> armed = new LinkedHashSet<>();
  private @Nullable Future<?> check;
  private long checkNanos;

  SharedTimeouts(Ticker ticker, ScheduledExecutorService timers) {
    this.ticker = ticker;
    this.timers = timers;
  }

  /** Creates an alarm that is not set. The action runs on the timer thread and must not block. */
  public Alarm create(Runnable action) {
    return new Alarm(action);
  }

  /** A reusable timeout. */
  public final class Alarm {
    private final Runnable action;
    // Null unless the alarm is set. Written under the lock of Alarms.
    private volatile @Nullable Long dueNanos;

    private Alarm(Runnable action) {
      this.action = action;
    }

    /** Sets the alarm to a ticker time, unless it is already set to an earlier one. */
    public void setNoLaterThan(long nanos) {
      if (isDueAt(nanos)) {
        return;
      }
      synchronized (SharedTimeouts.this) {
        if (!isDueAt(nanos)) {
          dueNanos = nanos;
          armed.add(this);
          scheduleCheck(nanos);
        }
      }
    }

    /** Clears the alarm. An action that is already due may still run. */
    public void cancel() {
      synchronized (SharedTimeouts.this) {
        dueNanos = null;
        armed.remove(this);
      }
    }

    private boolean isDueAt(long nanos) {
      Long due = dueNanos;
      return due != null && due - nanos <= 0;
    }
  }

  private void scheduleCheck(long nanos) {
    if (check != null && checkNanos - nanos <= 0) {
      return;
    }
    cancelCheck();
    try {
      check = timers.schedule(this::runDue, nanos - ticker.nanos(), TimeUnit.NANOSECONDS);
      checkNanos = nanos;
    } catch (RejectedExecutionException shutDown) {
      // The node is shutting down, so timeouts are no longer needed.
    }
  }

  private void cancelCheck() {
    if (check != null) {
      check.cancel(false);
      check = null;
    }
  }

  private void runDue() {
    for (Alarm alarm : takeDue()) {
      try {
        alarm.action.run();
      } catch (RuntimeException e) {
        LOG.error("Failed to handle a timeout", e);
      }
    }
  }

  private synchronized List<Alarm> takeDue() {
    cancelCheck();
    long now = ticker.nanos();
    List<Alarm> due = armed.stream().filter(alarm -> alarm.isDueAt(now)).toList();
    due.forEach(Alarm::cancel);
    for (Alarm alarm : armed) {
      Long next = alarm.dueNanos;
      if (next != null) {
        scheduleCheck(next);
      }
    }
    return due;
  }
}
