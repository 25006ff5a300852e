package io.capstan.runtime;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A single-threaded scheduler that, unlike the JDK's, keeps running a periodic task that has
 * thrown, and reports the exceptions of all tasks. Thread-safe.
 */
final class ResilientScheduler extends ScheduledThreadPoolExecutor {
  ResilientScheduler(ThreadFactory threads) {
    super(1, threads);
    setRemoveOnCancelPolicy(true);
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable task, long initialDelay, long delay, TimeUnit unit) {
    return super.scheduleWithFixedDelay(new ReportingTask(task), initialDelay, delay, unit);
  }

  @Override
  public ScheduledFuture<?> scheduleAtFixedRate(
      Runnable task, long initialDelay, long period, TimeUnit unit) {
    return super.scheduleAtFixedRate(new ReportingTask(task), initialDelay, period, unit);
  }

  @Override
  protected void afterExecute(Runnable task, @Nullable Throwable thrown) {
    if (task instanceof Future<?> future && future.isDone() && !future.isCancelled()) {
      try {
        future.get();
      } catch (ExecutionException e) {
        Throwable failure = Futures.unwrap(e);
        // A task that is running during shutdown cannot schedule its successor.
        if (!(isShutdown() && failure instanceof RejectedExecutionException)) {
          Futures.report(failure);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** A wrapper that never throws. Each run must happen-before the next. */
  static final class ReportingTask implements Runnable {
    private final Runnable task;
    private boolean failing;

    ReportingTask(Runnable task) {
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
          Futures.report(failure);
        }
      }
    }
  }
}
