package io.capstan.runtime;

import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * A single-threaded scheduler whose periodic tasks keep running after a failure. The JDK's
 * scheduler silently stops running a task that has thrown.
 *
 * <p>Thread safety: safe for concurrent use.
 */
final class ResilientScheduler extends ScheduledThreadPoolExecutor {
  ResilientScheduler(ThreadFactory threads) {
    super(1, threads);
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable task, long initialDelay, long delay, TimeUnit unit) {
    return super.scheduleWithFixedDelay(new Lasting(task), initialDelay, delay, unit);
  }

  @Override
  public ScheduledFuture<?> scheduleAtFixedRate(
      Runnable task, long initialDelay, long period, TimeUnit unit) {
    return super.scheduleAtFixedRate(new Lasting(task), initialDelay, period, unit);
  }

  /**
   * A task wrapper that never throws. Runs must not overlap, and each must see the writes of the
   * previous one.
   */
  static final class Lasting implements Runnable {
    private final Runnable task;
    private boolean failing;

    Lasting(Runnable task) {
      this.task = task;
    }

    @Override
    public void run() {
      try {
        task.run();
        failing = false;
      } catch (RuntimeException | Error failure) {
        if (!failing) {
          failing = true;
          Thread thread = Thread.currentThread();
          thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
        }
      }
    }
  }
}
