package io.capstan.runtime;

import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * A scheduler of one thread whose repeated tasks go on after a failure; the JDK's never runs a task
 * again that threw, and tells nobody.
 *
 * <p>Thread safety: safe for use by several threads.
 */
final class LastingScheduler extends ScheduledThreadPoolExecutor {
  LastingScheduler(ThreadFactory threads) {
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

  /** Never throws. Its runs do not overlap, and each sees what the one before has written. */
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
