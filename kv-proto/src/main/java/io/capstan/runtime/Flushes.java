package io.capstan.runtime;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Lets a thread finish a series of operations before it writes to a stream or wakes another thread.
 *
 * <p>A message or a wake-up costs several times what one small operation does. So code that queues
 * something asks for its flush with {@link #soon}. Inside {@link #after}, the flush runs once, when
 * the series has ended. Elsewhere it runs at once. Nothing ever waits for work that has yet to
 * arrive.
 *
 * <p>Code inside {@link #after} must not wait for something that it has queued.
 *
 * <p>Thread safety: each thread has its own series.
 */
public final class Flushes {
  private static final ThreadLocal<Flushes> OF_THREAD = ThreadLocal.withInitial(Flushes::new);

  /** Further tasks of {@link #hereOr} are left to other threads. */
  private static final int TASKS_MAX = 256;

  private final Set<Runnable> due = new LinkedHashSet<>();
  private @Nullable Runnable latest;
  private boolean collecting;
  private int tasks;

  private Flushes() {}

  /** Runs a series of operations, and then the flushes that it has asked for, also if it fails. */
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
   * Runs a flush at the end of this thread's series, or now if there is none.
   *
   * @param flush the same object each time, or it runs as often as it was asked for
   */
  @SuppressWarnings("ReferenceEquality") // only a shortcut
  public static void soon(Runnable flush) {
    Flushes flushes = OF_THREAD.get();
    if (!flushes.collecting) {
      flush.run();
    } else if (flush != flushes.latest) {
      flushes.latest = flush;
      flushes.due.add(flush);
    }
  }

  /** Runs the flushes that this thread's series has asked for so far. */
  public static void now() {
    OF_THREAD.get().runAll();
  }

  /** Runs each task as one series. */
  public static Executor afterEach(Executor executor) {
    return task -> executor.execute(() -> after(task));
  }

  /**
   * Runs a short task as part of the caller's series if it has one and may block, else on the
   * executor.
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

  /** A flush may ask for further ones. One that fails does not keep the others from running. */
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
