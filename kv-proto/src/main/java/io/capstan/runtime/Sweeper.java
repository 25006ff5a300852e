package io.capstan.runtime;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Runs a task again and again, but only while there is work for it. So an idle process does not
 * wake up.
 *
 * <p>Thread safety: safe for use by several threads. A run begins after the one before has ended,
 * and sees what that one wrote.
 */
public final class Sweeper {
  private final ScheduledExecutorService timers;
  private final long pauseMillis;
  private final BooleanSupplier hasWork;
  private final Runnable sweep;

  // Whether a sweep goes on, or is on its way.
  private final AtomicBoolean sweeping = new AtomicBoolean();

  /** One that does nothing until {@link #soon}. It ends with its timers. */
  public Sweeper(
      ScheduledExecutorService timers, long pauseMillis, BooleanSupplier hasWork, Runnable sweep) {
    this.timers = timers;
    this.pauseMillis = pauseMillis;
    this.hasWork = hasWork;
    this.sweep = new LastingScheduler.Lasting(sweep);
  }

  /** To be called after work was added: a sweep follows within one pause. */
  public void soon() {
    if (!sweeping.get() && sweeping.compareAndSet(false, true)) {
      try {
        var unused = timers.schedule(this::run, pauseMillis, TimeUnit.MILLISECONDS);
      } catch (RejectedExecutionException shutDown) {
        // The process stops, and nobody waits any more.
      }
    }
  }

  /** Whether no sweep goes on or is on its way. */
  public boolean isIdle() {
    return !sweeping.get();
  }

  private void run() {
    sweep.run();
    // In this order: work that is added in between starts its own sweep, or is seen here.
    sweeping.set(false);
    if (hasWork.getAsBoolean()) {
      soon();
    }
  }
}
