package io.capstan.runtime;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Per-thread coalescing of flushes, which lets a thread finish a series of operations before it
 * writes to a stream or wakes another thread.
 *
 * <p>Sending a message or waking a thread costs several times as much as a small operation. Code
 * that enqueues work therefore requests its flush with {@link #soon}. Inside {@link #after}, the
 * flush runs once, at the end of the series. Elsewhere it runs immediately. A flush is never
 * delayed to wait for future work.
 *
 * <p>Code inside {@link #after} must not block on work that it has enqueued.
 *
 * <p>Thread safety: each thread has its own series.
 */
public final class Flushes {
  private static final ThreadLocal<Flushes> OF_THREAD = ThreadLocal.withInitial(Flushes::new);

  /** The maximum number of tasks that {@link #hereOr} runs inline in one series. */
  private static final int TASKS_MAX = 256;

  private final Set<Runnable> due = new LinkedHashSet<>();
  private @Nullable Runnable latest;
  private boolean collecting;
  private int tasks;

  private Flushes() {}

  /** Runs a series of operations and then the flushes it requested, even if the series throws. */
  public static void after(Runnable series) {
    Flushes flushes = OF_THREAD.get();
    if (flushes.collecting) {
      series.run();
      return;
    }
    flushes.collecting = true;
    flushes.tasks = 0;
    try {
      series.run();
    } finally {
      try {
        flushes.runAll();
      } finally {
        flushes.collecting = false;
      }
    }
  }

  /**
   * Runs a flush at the end of this thread's series, or immediately if there is no series.
   *
   * @param flush the action; requests are coalesced only if they pass the same object
   */
  @SuppressWarnings("ReferenceEquality") // only a fast path
  public static void soon(Runnable flush) {
    Flushes flushes = OF_THREAD.get();
    if (!flushes.collecting) {
      flush.run();
    } else if (flush != flushes.latest) {
      flushes.latest = flush;
      flushes.due.add(flush);
    }
  }

  /** Works like {@link #after}, for a thread on which {@link #hereOr} must run nothing inline. */
  public static void afterWithoutInlining(Runnable series) {
    after(() -> {
      OF_THREAD.get().tasks = TASKS_MAX;
      series.run();
    });
  }

  /** Runs the flushes that this thread's series has requested so far. */
  public static void now() {
    OF_THREAD.get().runAll();
  }

  /** Returns an executor that runs each task as one series. */
  public static Executor afterEach(Executor executor) {
    return task -> executor.execute(() -> after(task));
  }

  /**
   * Returns an executor for short tasks that runs them inline if the caller is in a series and may
   * block, and otherwise on the given executor.
   */
  public static Executor hereOr(Executor executor) {
    return task -> {
      Flushes flushes = OF_THREAD.get();
      if (flushes.collecting && flushes.tasks < TASKS_MAX && Threads.mayBlock()) {
        flushes.tasks++;
        task.run();
      } else {
        executor.execute(task);
      }
    };
  }

  /** Runs all pending flushes and any that they request, even if some of them fail. */
  private void runAll() {
    RuntimeException failure = null;
    while (!due.isEmpty()) {
      Iterator<Runnable> first = due.iterator();
      Runnable flush = first.next();
      first.remove();
      latest = null;
      try {
        flush.run();
      } catch (RuntimeException e) {
        failure = failure == null ? e : failure;
      }
    }
    if (failure != null) {
      throw failure;
    }
  }
}
