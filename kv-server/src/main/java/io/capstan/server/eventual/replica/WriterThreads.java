package io.capstan.server.eventual.replica;

import io.capstan.runtime.Threads;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;

/**
 * The threads of a {@link ReplicaWriter}. Any thread can write any partition or sync the store.
 *
 * @param pool an executor that may be blocked, and is shut down with the writer
 * @param partitions the number of batches that can be written at once
 */
public record WriterThreads(ScheduledExecutorService pool, int partitions) {
  /** Creates one thread per partition, and one more so that a sync delays no partition. */
  public static WriterThreads start(int partitions) {
    return new WriterThreads(newPool(partitions + 1), partitions);
  }

  static ScheduledExecutorService newPool(int threads) {
    ScheduledThreadPoolExecutor pool =
        new ScheduledThreadPoolExecutor(
            threads,
            Threads.daemon("capstan-replica-writer"),
            new ThreadPoolExecutor.DiscardPolicy());
    pool.setRemoveOnCancelPolicy(true);
    pool.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    return pool;
  }
}
