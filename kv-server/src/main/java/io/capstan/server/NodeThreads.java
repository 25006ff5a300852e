package io.capstan.server;

import io.capstan.runtime.Flushes;
import io.capstan.runtime.Threads;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads of a node, by what they do. All but the timer's may be blocked.
 *
 * <p>Tasks that come after {@link #close} are dropped: answers of other nodes arrive until the
 * process ends.
 *
 * @param timer for short tasks only
 * @param membership follows the metadata, and keeps house; runs one task at a time
 * @param purging removes what the logs of shards no longer need
 * @param moving changes who holds a shard
 * @param copying fetches shards from other nodes
 * @param hashing compares replicas
 * @param backup reads checkpoints for backups
 * @param workerThreads serve requests; see {@link #workers}
 */
record NodeThreads(
    ScheduledExecutorService timer,
    ExecutorService membership,
    ExecutorService purging,
    ExecutorService moving,
    ExecutorService copying,
    ExecutorService hashing,
    ExecutorService backup,
    ExecutorService workerThreads)
    implements AutoCloseable {

  static NodeThreads start() {
    return new NodeThreads(
        Threads.scheduler("capstan-timer"),
        fixed("capstan-membership", 1),
        fixed("capstan-purge", 1),
        fixed("capstan-moves", 1),
        fixed("capstan-copy", 1),
        fixed("capstan-digest", 1),
        fixed("capstan-backup", 2),
        fixed("capstan-worker", Math.max(2, Runtime.getRuntime().availableProcessors())));
  }

  private static ExecutorService fixed(String name, int threads) {
    return new ThreadPoolExecutor(
        threads,
        threads,
        0,
        TimeUnit.NANOSECONDS,
        new LinkedBlockingQueue<>(),
        Threads.daemon(name),
        new ThreadPoolExecutor.DiscardPolicy());
  }

  /** Serves requests. What one task queues for streams and for other threads leaves together. */
  Executor workers() {
    return Flushes.afterEach(workerThreads);
  }

  /** The timer hands the task to the executor, again and again. */
  void repeat(Executor executor, Runnable task, long everyMillis) {
    var unused =
        timer.scheduleWithFixedDelay(
            () -> executor.execute(task), everyMillis, everyMillis, TimeUnit.MILLISECONDS);
  }

  @Override
  public void close() {
    timer.shutdownNow();
    List.of(membership, purging, moving, copying, hashing, backup, workerThreads)
        .forEach(ExecutorService::shutdownNow);
  }
}
