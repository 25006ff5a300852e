package io.capstan.server.strong.scheduling;

import io.capstan.runtime.Flushes;
import io.capstan.runtime.Threads;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The executor for log submissions, which are usually quick but can wait for a disk.
 *
 * <p>A worker runs its submission inline, which wakes no thread. Only a limited number of workers
 * do so at a time, so a stalled disk leaves the others free for reads. All other submissions,
 * including those of event loops and timers, run on spare threads that exit when idle. A shard
 * submits one entry at a time, which bounds the number of those threads. Thread-safe.
 */
final class SubmitExecutor implements Executor {
  private static final long IDLE_THREAD_SECONDS = 30;

  private final Semaphore inlinePermits;
  private final Executor spare;
  private final Executor inlineOrSpare;

  SubmitExecutor(int inlineMax, Executor spare) {
    this.inlinePermits = new Semaphore(inlineMax);
    this.spare = spare;
    this.inlineOrSpare = Flushes.hereOr(spare);
  }

  /**
   * Creates an executor that uses half of the workers. A node has one per CPU, and at least two.
   */
  static SubmitExecutor forNode() {
    Executor spare =
        new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            IDLE_THREAD_SECONDS,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            Threads.daemon("capstan-submit"));
    return new SubmitExecutor(
        Math.max(1, Runtime.getRuntime().availableProcessors() / 2), Flushes.afterEach(spare));
  }

  @Override
  public void execute(Runnable submission) {
    if (!inlinePermits.tryAcquire()) {
      spare.execute(submission);
      return;
    }
    try {
      inlineOrSpare.execute(submission);
    } finally {
      inlinePermits.release();
    }
  }
}
