package io.capstan.server.node;

import io.capstan.runtime.Flushes;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.scheduling.ThreadCounts;
import io.capstan.server.scheduling.WorkerLagProbe;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The thread pools of a node. Tasks may block on all of them except the timer.
 *
 * <p>Tasks submitted after {@link #close} are discarded, because responses from other nodes keep
 * arriving until the process exits.
 *
 * @param timer runs short tasks only
 * @param diskSpace measures the free space, which can hang with the disk
 * @param membership applies metadata changes and runs housekeeping, one task at a time
 * @param readiness publishes readiness and takes samples, also while housekeeping waits for the
 *     disk
 * @param purging truncates Raft logs
 * @param compacting reclaims disk space in the row stores
 * @param moving moves shard replicas and leaders
 * @param migrating drives the migration of slices to another shard
 * @param copying fetches shard snapshots from other nodes
 * @param hashing computes replica digests
 * @param measuring measures the sizes of keyspaces
 * @param summing sums rows for {@code kv admin usage}
 * @param backup reads checkpoints for backups
 * @param workerThreads serve requests; see {@link #workers}
 * @param workerLag measures the queuing delay of the workers
 */
record NodeThreads(
    ScheduledExecutorService timer,
    ScheduledExecutorService diskSpace,
    ExecutorService membership,
    ExecutorService readiness,
    ExecutorService purging,
    ScheduledExecutorService compacting,
    ExecutorService moving,
    ExecutorService migrating,
    ExecutorService copying,
    ExecutorService hashing,
    ExecutorService measuring,
    ExecutorService summing,
    ExecutorService backup,
    ExecutorService workerThreads,
    WorkerLagProbe workerLag)
    implements AutoCloseable {

  static NodeThreads start(Ticker ticker) {
    ThreadCounts counts = ThreadCounts.ofThisMachine();
    ExecutorService workers = fixed("capstan-worker", counts.workers());
    return new NodeThreads(
        Threads.scheduler("capstan-timer"),
        Threads.scheduler("capstan-disk-space"),
        fixed("capstan-membership", 1),
        fixed("capstan-ready", 1),
        fixed("capstan-purge", 1),
        Threads.scheduler("capstan-compact"),
        fixed("capstan-moves", 1),
        fixed("capstan-migrate", 1),
        fixed("capstan-copy", 1),
        fixed("capstan-digest", counts.background()),
        fixed("capstan-sizes", 1),
        fixed("capstan-usage", 1),
        fixed("capstan-backup", 2),
        workers,
        new WorkerLagProbe(workers, ticker));
  }

  /** Creates a pool that discards the tasks that are submitted after its shutdown. */
  static ExecutorService fixed(String name, int threads) {
    return new ThreadPoolExecutor(
        threads,
        threads,
        0,
        TimeUnit.NANOSECONDS,
        new LinkedBlockingQueue<>(),
        Threads.daemon(name),
        new ThreadPoolExecutor.DiscardPolicy());
  }

  /** Returns the executor for requests, which flushes each task's queued output when it ends. */
  Executor workers() {
    return Flushes.afterEach(workerLag);
  }

  /** Runs a task, which must not block, on the timer periodically. */
  void repeat(Runnable task, long everyMillis) {
    var unused =
        timer.scheduleWithFixedDelay(task, everyMillis, everyMillis, TimeUnit.MILLISECONDS);
  }

  @Override
  public void close() {
    timer.shutdownNow();
    List.of(
            diskSpace,
            membership,
            readiness,
            purging,
            compacting,
            moving,
            migrating,
            copying,
            hashing,
            measuring,
            summing,
            backup,
            workerThreads)
        .forEach(ExecutorService::shutdownNow);
  }
}
