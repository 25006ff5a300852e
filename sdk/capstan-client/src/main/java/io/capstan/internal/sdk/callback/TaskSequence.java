package io.capstan.internal.sdk.callback;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** An executor that runs its tasks on another one, in order and one at a time. Thread-safe. */
public final class TaskSequence implements Executor {
  private final Executor executor;
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final AtomicInteger unfinished = new AtomicInteger();
  private volatile @Nullable Throwable failure;

  public TaskSequence(Executor executor) {
    this.executor = executor;
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
    if (unfinished.getAndIncrement() == 0) {
      executor.execute(this::drain);
    }
  }

  /** Returns the latest exception that a task threw, or null. */
  public @Nullable Throwable failure() {
    return failure;
  }

  private void drain() {
    do {
      try {
        tasks.remove().run();
      } catch (Throwable e) {
        failure = e;
      }
    } while (unfinished.decrementAndGet() > 0);
  }
}
