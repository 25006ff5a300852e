package io.capstan;

import io.capstan.runtime.Futures;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * An executor that runs tasks on the thread that is blocked on a call. This lets application
 * callbacks run on the calling thread, where they may be slow.
 */
final class WaitingThread implements Executor {
  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
  private volatile boolean stoppedWaiting;

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
    if (stoppedWaiting) {
      runAll();
    }
  }

  /** Runs tasks until the call completes, then returns its result. May be called only once. */
  <T> T await(Call<T> call) {
    Futures.onCompletion(call.result(), (value, failure) -> execute(() -> {}));
    try {
      while (!call.result().isDone()) {
        tasks.take().run();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // makes call.await() below stop waiting
    } finally {
      stoppedWaiting = true;
      runAll();
    }
    return call.await();
  }

  private void runAll() {
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
  }
}
