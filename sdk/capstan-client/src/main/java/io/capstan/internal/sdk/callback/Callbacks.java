package io.capstan.internal.sdk.callback;

import io.capstan.client.CapstanClient;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The executors on which one client runs application code, which keep it off the network and timer
 * threads. None of them rejects a task, even after the client is closed. Thread-safe.
 */
public final class Callbacks implements Executor {
  private static final int THREAD_LIMIT = 256;
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  private final CallbackPool pool = new CallbackPool(THREAD_LIMIT, Timers.system());
  private final TaskSequence logs = new TaskSequence(pool);
  private final @Nullable Executor application;
  private final boolean direct;
  private final Set<String> warnings = ConcurrentHashMap.newKeySet();

  /** Creates the executors. Without an {@code application} executor, callbacks use the pool. */
  public Callbacks(@Nullable Executor application) {
    this.application = application;
    this.direct = application != null && isDirect(application);
  }

  /** Returns whether an executor is like {@code Runnable::run}, by giving it an empty task. */
  private static boolean isDirect(Executor executor) {
    AtomicReference<Thread> runner = new AtomicReference<>();
    return !(executor instanceof ThreadPoolExecutor)
        && offer(executor, () -> runner.set(Thread.currentThread()))
        && Thread.currentThread().equals(runner.get());
  }

  /**
   * Runs a callback. The pool submits it to the application's executor, because a saturated
   * executor may block its caller or run the task there.
   */
  @Override
  public void execute(Runnable task) {
    Executor executor = application;
    if (executor != null && !direct) {
      pool.execute(() -> relay(executor, task));
    } else if (executor == null || !offer(executor, task)) {
      pool.execute(task);
    }
  }

  private static void relay(Executor executor, Runnable task) {
    // After shutdown, the caller-runs policy discards tasks silently.
    boolean shutDown = executor instanceof ThreadPoolExecutor threads && threads.isShutdown();
    if (shutDown || !offer(executor, task)) {
      task.run();
    }
  }

  /** Returns false if the executor refused the task, which it then never runs. */
  private static boolean offer(Executor executor, Runnable task) {
    AtomicBoolean claimed = new AtomicBoolean();
    try {
      executor.execute(() -> {
        if (!claimed.getAndSet(true)) {
          task.run();
        }
      });
      return true;
    } catch (RuntimeException e) {
      if (claimed.getAndSet(true)) {
        throw e; // the task's own exception
      }
      return false;
    }
  }

  /** Returns the executor for one asynchronous call that this thread is starting. */
  public Executor async() {
    Executor own = application == null ? pool.forRequest() : pool;
    return own.equals(pool) ? this : own;
  }

  /** Returns the executor for one blocking call, which this thread must then await. */
  public WaitingThread waiting() {
    WaitingThread.checkMayBlock();
    return new WaitingThread(pool);
  }

  /** Runs a callback that must not wait for others, such as the notice of a lost lock. */
  public void executeNow(Runnable task) {
    pool.executeNow(task);
  }

  /** Throws OVERLOADED if the application starts calls faster than its callbacks finish. */
  public void checkBacklog() {
    if (pool.backlog() > CapstanClient.CALLS_UNDER_WAY_MAX) {
      throw CapstanException.of(
          Failure.OVERLOADED,
          "too many callbacks are waiting to run; limit the asynchronous calls in flight");
    }
  }

  /** Logs in order on the pool, because log handlers are application code. */
  public void log(System.Logger.Level level, String message, @Nullable Throwable thrown) {
    logs.execute(() -> System.getLogger("io.capstan").log(level, message, thrown));
  }

  /** Logs a warning unless it was logged before. It must not contain keys or values. */
  public void warnOnce(String message) {
    if (warnings.add(message)) {
      log(System.Logger.Level.WARNING, message, null);
    }
  }

  public boolean isClosed() {
    return pool.isClosed();
  }

  /** Waits briefly for pending callbacks, which a process that exits next would otherwise lose. */
  public void close() {
    pool.close(CLOSE_TIMEOUT);
  }
}
