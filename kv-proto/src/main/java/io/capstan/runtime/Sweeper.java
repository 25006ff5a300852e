package io.capstan.runtime;

import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * A periodic task that is scheduled only while it has work, so that an idle process does not wake
 * up. Thread-safe; each run happens-before the next.
 */
public final class Sweeper {
  private final Timers timers;
  private final Duration pause;
  private final BooleanSupplier hasWork;
  private final Runnable sweep;

  // True while a sweep is running or scheduled.
  private final AtomicBoolean sweeping = new AtomicBoolean();

  /** Creates a sweeper that is idle until {@link #soon}, and stops with {@code timers}. */
  public Sweeper(
      ScheduledExecutorService timers, long pauseMillis, BooleanSupplier hasWork, Runnable sweep) {
    this(Timers.on(timers), pauseMillis, hasWork, sweep);
  }

  public Sweeper(Timers timers, long pauseMillis, BooleanSupplier hasWork, Runnable sweep) {
    this.timers = timers;
    this.pause = Duration.ofMillis(pauseMillis);
    this.hasWork = hasWork;
    this.sweep = new ResilientScheduler.ReportingTask(sweep);
  }

  /** Ensures that a sweep starts within one pause. Call this after adding work. */
  public void soon() {
    if (!sweeping.get() && sweeping.compareAndSet(false, true)) {
      try {
        timers.schedule(pause, this::run);
      } catch (RejectedExecutionException shutDown) {
        // The process is shutting down, so the sweep is no longer needed.
      }
    }
  }

  public boolean isIdle() {
    return !sweeping.get();
  }

  private void run() {
    sweep.run();
    // Clear the flag first, so that new work either schedules its own sweep or is seen below.
    sweeping.set(false);
    if (hasWork.getAsBoolean()) {
      soon();
    }
  }
}
