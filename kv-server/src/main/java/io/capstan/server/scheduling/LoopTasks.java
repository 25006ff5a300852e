package io.capstan.server.scheduling;

import io.capstan.runtime.Flushes;
import io.grpc.netty.shaded.io.netty.util.internal.ThreadExecutorMap;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The request work that an event loop does itself, because waking a worker would cost more.
 *
 * <p>The tasks of one iteration run after the loop has read its sockets, as one {@link Flushes}
 * series, so they share messages across connections. A budget bounds each iteration. A busy loop
 * finds more work per iteration, and therefore leaves a growing share to the workers.
 *
 * <p>Thread safety: each thread has its own instance.
 */
public final class LoopTasks {
  private static final Logger LOG = LoggerFactory.getLogger(LoopTasks.class);
  private static final ThreadLocal<LoopTasks> OF_THREAD = ThreadLocal.withInitial(LoopTasks::new);

  /** The budget of an iteration, in the units of {@link #cost}. */
  public static final int BUDGET = 512;

  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final Runnable iteration = this::runIteration;
  private boolean scheduled;
  private long budget;
  private long sampledNanos;

  private LoopTasks() {}

  public static LoopTasks current() {
    return OF_THREAD.get();
  }

  /** Returns the cost of some work: one unit per operation and per KiB. */
  public static long cost(int operations, long bytes) {
    return operations + (bytes >> 10);
  }

  /**
   * Queues a task, which must not block, on the calling event loop.
   *
   * @return false if the caller is not an event loop, or the task exceeds the iteration's budget
   */
  public static boolean offer(long cost, Runnable task) {
    LoopTasks loop = current();
    if (!loop.beginIteration() || cost > loop.budget) {
      return false;
    }
    loop.spend(cost);
    loop.tasks.add(task);
    return true;
  }

  /**
   * Sends the workers an empty task, at most once per sampling period. {@link WorkerLagProbe} thus
   * notices a shortage of CPU even if the event loops serve all requests.
   */
  public void sampleLag(Executor workers, long nowNanos) {
    if (Math.abs(nowNanos - sampledNanos) > WorkerLagProbe.SAMPLE_NANOS) {
      sampledNanos = nowNanos;
      try {
        workers.execute(() -> {});
      } catch (RejectedExecutionException shutDown) {
        // The request itself needs no worker.
      }
    }
  }

  /** Returns true if this thread is in an iteration that may do more work. */
  public boolean hasBudget() {
    return scheduled && budget > 0;
  }

  /** Charges the iteration for work whose cost was not known in advance. */
  public void spend(long cost) {
    budget -= cost;
  }

  private boolean beginIteration() {
    // gRPC does not tell a service its event loop, and Netty has no public lookup.
    Executor loop = scheduled ? null : ThreadExecutorMap.currentExecutor();
    if (loop != null) {
      try {
        loop.execute(iteration);
      } catch (RejectedExecutionException shutDown) {
        return false;
      }
      scheduled = true;
      budget = BUDGET;
    }
    return scheduled;
  }

  private void runIteration() {
    try {
      Flushes.after(this::runTasks);
    } finally {
      scheduled = false;
      if (!tasks.isEmpty()) { // a flush has offered them
        var unused = beginIteration();
      }
    }
  }

  private void runTasks() {
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      try {
        task.run();
      } catch (RuntimeException e) {
        LOG.error("A task on an event loop failed", e);
      }
    }
  }
}
