package io.capstan.runtime;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One-shot timers for timeouts and delays. They replace those of {@link CompletableFuture}, which
 * use a global scheduler that no test or simulation can drive. Thread-safe.
 *
 * <p>Tasks, and the callbacks of futures that a timer completes, run on the timer's thread and must
 * not block, unless the timers are {@link #pooled}.
 */
@FunctionalInterface
public interface Timers {
  /** A task that is waiting to run. */
  @FunctionalInterface
  interface Timer {
    /** Prevents the task from running, unless it has started. */
    void cancel();
  }

  /** Returns the timers that follow {@link Ticker#system}, on one thread per process. */
  static Timers system() {
    return SystemTimers.INSTANCE;
  }

  /**
   * Like {@link #system}, but runs the tasks on a small pool whose threads may block. Use it where
   * a task can reach an application's callback, which must not delay the system's timers.
   */
  static Timers pooled() {
    return SystemTimers.POOLED;
  }

  /** Returns timers on a {@link Threads#scheduler}, which reject tasks once it is shut down. */
  static Timers on(ScheduledExecutorService scheduler) {
    return (delay, task) -> {
      Future<?> scheduled = scheduler.schedule(task, NANOSECONDS.convert(delay), NANOSECONDS);
      return () -> scheduled.cancel(false);
    };
  }

  /**
   * Runs {@code task} after {@code delay}. Its exception goes to the uncaught exception handler.
   */
  Timer schedule(Duration delay, Runnable task);

  /** Returns a future that completes after {@code delay}. */
  default CompletableFuture<@Nullable Void> delay(Duration delay) {
    CompletableFuture<@Nullable Void> elapsed = new CompletableFuture<>();
    schedule(delay, () -> elapsed.complete(null));
    return elapsed;
  }

  /**
   * Returns {@code future}, which fails with {@link TimeoutException} unless it is done in time.
   */
  default <T extends @Nullable Object> CompletableFuture<T> failAfter(
      Duration timeout, CompletableFuture<T> future) {
    unlessDone(timeout, future, () -> future.completeExceptionally(new TimeoutException()));
    return future;
  }

  /** Returns {@code future}, which completes with {@code value} unless it is done in time. */
  default <T extends @Nullable Object> CompletableFuture<T> completeAfter(
      Duration timeout, CompletableFuture<T> future, @Nullable T value) {
    unlessDone(timeout, future, () -> future.complete(value));
    return future;
  }

  private void unlessDone(Duration timeout, CompletableFuture<?> future, Runnable task) {
    if (!future.isDone()) {
      Timer timer = schedule(timeout, task);
      Futures.onCompletion(future, (value, failure) -> timer.cancel());
    }
  }
}
