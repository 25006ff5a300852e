package io.capstan.runtime;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;

/** Timers in real time. The thread ends when idle, so that it does not outlive a closed client. */
final class SystemTimers implements Timers {
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(5);

  static final Timers INSTANCE = new SystemTimers();

  private final ScheduledThreadPoolExecutor scheduler =
      new ScheduledThreadPoolExecutor(1, Threads.unblocked("capstan-timeouts"));

  private SystemTimers() {
    scheduler.setRemoveOnCancelPolicy(true);
    scheduler.setKeepAliveTime(IDLE_TIMEOUT.toNanos(), NANOSECONDS);
    scheduler.allowCoreThreadTimeOut(true);
  }

  @Override
  public Timer schedule(Duration delay, Runnable task) {
    Future<?> scheduled =
        scheduler.schedule(() -> run(task), NANOSECONDS.convert(delay), NANOSECONDS);
    return () -> scheduled.cancel(false);
  }

  private static void run(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      Futures.report(e);
    }
  }
}
