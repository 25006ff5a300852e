package io.capstan;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * The thread that blocks for a call, as the executor of what the call has to run meanwhile: the
 * caller's functions run where the caller expects them, and may take their time.
 */
final class WaitingThread implements Executor {
  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
  private volatile boolean gone;

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
    if (gone) {
      runAll();
    }
  }

  /** Runs tasks until the call has ended; the same once. */
  <T> T await(Call<T> call) {
    var unused = call.result().whenComplete((value, failure) -> execute(() -> {}));
    try {
      while (!call.result().isDone()) {
        tasks.take().run();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // and so the call's own wait ends
    } finally {
      gone = true;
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
