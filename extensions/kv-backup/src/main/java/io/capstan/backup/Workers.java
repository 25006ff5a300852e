package io.capstan.backup;

import io.capstan.runtime.Threads;
import java.io.IOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A few threads without a queue, which bounds the memory and temporary files of their tasks. No
 * task starts after one has failed. Used by one thread.
 */
final class Workers implements AutoCloseable {
  /** The number of files that a command works on at once. */
  static final int THREADS = 4;

  private final ExecutorService threads = Threads.fixed("backup-worker", THREADS);
  private final Semaphore idle = new Semaphore(THREADS);
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

  interface Task {
    void run() throws IOException;
  }

  interface Action<T> {
    void apply(T item) throws IOException;
  }

  /** Applies an action to all items in parallel, and throws the first failure. */
  static <T> void forEach(Iterable<T> items, Action<T> action) throws IOException {
    try (Workers workers = new Workers()) {
      for (T item : items) {
        workers.start(() -> action.apply(item));
      }
      workers.finish();
    }
  }

  /** Starts a task once a thread is idle, or throws the failure of an earlier task. */
  void start(Task task) throws IOException {
    idle.acquireUninterruptibly();
    if (failure.get() != null) {
      idle.release();
      finish();
    }
    threads.execute(() -> {
      try {
        task.run();
      } catch (IOException | RuntimeException | Error e) {
        fail(e);
      } finally {
        idle.release();
      }
    });
  }

  /** Records a failure, unless there is an earlier one. May be called by a task. */
  void fail(Throwable cause) {
    failure.compareAndSet(null, cause);
  }

  /** Waits for all tasks, and throws the first failure. */
  void finish() throws IOException {
    awaitIdle();
    Throwable first = failure.get();
    if (first instanceof IOException e) {
      throw e;
    } else if (first instanceof RuntimeException e) {
      throw e;
    } else if (first instanceof Error e) {
      throw e;
    }
  }

  private void awaitIdle() {
    idle.acquireUninterruptibly(THREADS);
    idle.release(THREADS);
  }

  /** Waits for the running tasks, so that the caller can release what they use. */
  @Override
  public void close() {
    awaitIdle();
    threads.shutdown();
  }
}
