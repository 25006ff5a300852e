package io.capstan.server.eventual.replica;

import io.capstan.runtime.Ticker;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The time at which the {@link ReplicaWriter} must run even if nothing is queued, and the timer
 * that wakes the writer at that time. Confined to the writer's thread.
 */
final class WriterDeadline {
  private final Ticker ticker;
  private final ScheduledExecutorService turns;
  private final Runnable wake;
  private @Nullable Long dueNanos;
  private @Nullable Future<?> alarm;
  private long alarmNanos;

  WriterDeadline(Ticker ticker, ScheduledExecutorService turns, Runnable wake) {
    this.ticker = ticker;
    this.turns = turns;
    this.wake = wake;
  }

  boolean isSet() {
    return dueNanos != null;
  }

  boolean isInFuture() {
    return dueNanos != null && dueNanos - ticker.nanos() > 0;
  }

  boolean hasPassed(long nowNanos) {
    return dueNanos != null && dueNanos - nowNanos <= 0;
  }

  void setAfter(long delayNanos) {
    dueNanos = ticker.nanos() + delayNanos;
  }

  /** Sets the deadline to the given time, unless an earlier deadline is set. */
  void setAtMost(long nanos) {
    dueNanos = dueNanos == null ? nanos : Long.valueOf(Math.min(dueNanos, nanos));
  }

  void clear() {
    dueNanos = null;
  }

  /** Starts the timer for the deadline, if one is set. */
  void schedule() {
    Long due = dueNanos;
    if (due == null) {
      return;
    }
    if (alarm != null && !alarm.isDone()) {
      if (alarmNanos == due) {
        return;
      }
      alarm.cancel(false);
    }
    alarmNanos = due;
    alarm = turns.schedule(wake, due - ticker.nanos(), TimeUnit.NANOSECONDS);
  }

  /** Stops the timer. The deadline stays set. */
  void cancel() {
    if (alarm != null) {
      alarm.cancel(false);
    }
  }
}
