package io.capstan.internal.sdk.callback;

import io.capstan.client.transport.WokenCallers;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Threads;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;

/**
 * An executor that runs the application code of one blocking call on the calling thread, which has
 * to be woken anyway. Once that thread stops waiting, as after an interrupt, tasks go to a
 * fallback.
 */
public final class WaitingThread implements Executor, ForkJoinPool.ManagedBlocker {
  private final Thread thread = Thread.currentThread();
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final Executor fallback;
  private volatile boolean stoppedWaiting;

  WaitingThread(Executor fallback) {
    this.fallback = fallback;
  }

  /** Throws on a client thread, where blocking would deadlock. Call this before sending. */
  public static void checkMayBlock() {
    if (!Threads.mayBlock()) {
      throw new IllegalStateException(
          "a blocking call on client thread "
              + Thread.currentThread().getName()
              + " would deadlock; use async(), or remove callbacks(Runnable::run) from the builder");
    }
  }

  @Override
  public void execute(Runnable task) {
    boolean wakes = !stoppedWaiting && !thread.equals(Thread.currentThread());
    tasks.add(wakes ? WokenCallers.ofThisThread().expect(task) : task);
    if (stoppedWaiting) {
      handOver();
    } else if (wakes) {
      // A woken thread could preempt this one in the middle of a response frame.
      Flushes.soon(() -> LockSupport.unpark(thread));
    }
  }

  /** Runs tasks until one of them completes {@code call}. Only the first invocation waits. */
  public void runUntilDone(Future<?> call) throws InterruptedException {
    try {
      while (!stoppedWaiting && !call.isDone()) {
        Threads.block(this);
        tasks.remove().run();
      }
    } finally {
      stoppedWaiting = true;
      handOver();
    }
  }

  @Override
  public boolean isReleasable() {
    return !tasks.isEmpty();
  }

  @Override
  public boolean block() throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    LockSupport.park(this);
    return isReleasable();
  }

  private void handOver() {
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      fallback.execute(task);
    }
  }
}
