package io.capstan.internal.sdk.callback;

import io.capstan.runtime.Flushes;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A thread pool for tasks that are usually fast but may block. It never rejects a task.
 *
 * <p>The JDK's pools wake a thread per task, which costs more than a request. Here one worker, the
 * leader, drains the queue, and is woken once per response frame. While tasks are queued, a
 * periodic check adds workers if the running tasks are slow.
 *
 * <p>A hard limit on threads would deadlock once all of them wait for queued tasks. The pool
 * therefore exceeds its limit, by one thread at a time, while no task makes progress.
 *
 * <p>Thread-safe. The lock is taken only to wake or park a worker, and by the check.
 */
final class CallbackPool implements Executor {
  static final Duration CHECK_INTERVAL = Duration.ofMillis(5);

  /** A worker that starts fewer tasks than this between two checks is slow. */
  private static final int TASKS_PER_CHECK_MIN = 25;

  private static final int WORKERS_PER_CHECK_MAX = 16;

  /** The checks without progress after which a deadlock is assumed, whatever the workers await. */
  private static final int STALLED_CHECKS_MAX = 200;

  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final ThreadLocal<Worker> CURRENT = new ThreadLocal<>();

  private final int threadLimit;
  private final Timers timers;
  private final ThreadFactory threads = Threads.daemon("capstan-callback");
  private final @Nullable ClassLoader classLoader = Thread.currentThread().getContextClassLoader();

  private final Deque<Runnable> tasks = new ConcurrentLinkedDeque<>();
  private final AtomicLong submitted = new AtomicLong();
  private final AtomicLong started = new AtomicLong();
  private final AtomicBoolean checking = new AtomicBoolean();

  @SuppressWarnings("UnnecessaryLambda") // flushes are coalesced by identity
  private final Runnable signal = () -> signal(null);

  // Written under the lock.
  private volatile @Nullable Worker leader;
  private volatile boolean overLimit;
  private volatile boolean closed;

  // Guarded by this.
  private final Set<Worker> workers = new HashSet<>();
  private final Deque<Worker> idle = new ArrayDeque<>();
  private int stalledChecks;
  private long wakeUps;

  /** Creates a pool whose threads have the calling thread's context class loader. */
  CallbackPool(int threadLimit, Timers timers) {
    this.threadLimit = threadLimit;
    this.timers = timers;
  }

  @Override
  public void execute(Runnable task) {
    submitted.incrementAndGet();
    tasks.addLast(task);
    Flushes.soon(signal);
  }

  /**
   * Returns the executor for a request that the calling thread starts. A task that is still running
   * when its request completes is probably waiting for it, so that completion skips the queue.
   */
  Executor forRequest() {
    Worker origin = CURRENT.get();
    if (origin == null) {
      return this;
    }
    long finished = origin.finished;
    return task -> {
      if (origin.finished == finished) {
        submitted.incrementAndGet();
        tasks.addFirst(task);
        signal(origin);
      } else {
        execute(task);
      }
    };
  }

  /** Runs a task ahead of the queue, even if that takes a thread beyond the limit. */
  void executeNow(Runnable task) {
    submitted.incrementAndGet();
    tasks.addFirst(task);
    if (!wake(true)) {
      scheduleCheck();
    }
  }

  /** Returns the approximate number of queued tasks. */
  long backlog() {
    return submitted.get() - started.get();
  }

  /** Returns how often a worker was started or woken. */
  synchronized long wakeUps() {
    return wakeUps;
  }

  boolean isClosed() {
    return closed;
  }

  /**
   * Ends each thread once the queue is empty, and waits up to {@code limit} for that, unless the
   * caller is a client thread. A later task gets a temporary thread.
   */
  synchronized void close(Duration limit) {
    boolean waits = !closed && CURRENT.get() == null && Threads.mayBlock();
    closed = true;
    idle.forEach(worker -> LockSupport.unpark(worker.thread));
    long end = Ticker.system().nanos() + limit.toNanos();
    try {
      while (waits && !workers.isEmpty() && end - Ticker.system().nanos() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, end - Ticker.system().nanos());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Ensures that a new leader or a check follows. The {@code busy} worker is not relied on. */
  private void signal(@Nullable Worker busy) {
    Worker current = leader;
    if (!tasks.isEmpty() && !((current == null || current.equals(busy)) && wake(false))) {
      scheduleCheck();
    }
  }

  /** Makes an idle or new worker the leader. Returns false if there can be none. */
  private synchronized boolean wake(boolean beyondLimit) {
    Worker worker = idle.poll();
    if (worker != null) {
      worker.parked = false;
      LockSupport.unpark(worker.thread);
    } else if (beyondLimit || workers.size() < threadLimit) {
      worker = new Worker();
      try {
        worker.thread.start();
      } catch (OutOfMemoryError noNativeThread) {
        return false; // the next check tries again
      }
      workers.add(worker);
      overLimit = workers.size() > threadLimit;
    } else {
      return false;
    }
    leader = worker;
    wakeUps++;
    return true;
  }

  private void scheduleCheck() {
    if (!checking.get() && !tasks.isEmpty() && checking.compareAndSet(false, true)) {
      long submittedBefore = submitted.get();
      long startedBefore = started.get();
      timers.schedule(
          CHECK_INTERVAL,
          () -> {
            long startedNow = started.get();
            check(submittedBefore - startedNow, startedNow - startedBefore);
            checking.set(false);
            scheduleCheck();
          });
    }
  }

  /**
   * Doubles the running workers if they are slow.
   *
   * @param overdue the number of tasks that were queued during the whole interval
   * @param progress the number of tasks that started in the interval
   */
  private synchronized void check(long overdue, long progress) {
    stalledChecks = progress == 0 ? stalledChecks + 1 : 0;
    long running = Math.max(1, workers.size() - idle.size());
    if (overdue <= 0 || progress >= running * TASKS_PER_CHECK_MIN) {
      return;
    }
    if (running < threadLimit || !idle.isEmpty()) {
      for (long i = Math.min(overdue, Math.min(running, WORKERS_PER_CHECK_MAX)); i > 0; i--) {
        wake(false);
      }
    } else if (stalledChecks >= STALLED_CHECKS_MAX || (progress == 0 && waitForFutures())) {
      stalledChecks = 0;
      wake(true);
    }
  }

  /** Returns whether the pool is at its limit only because workers are blocked on futures. */
  private boolean waitForFutures() {
    int others = 0;
    for (Worker worker : workers) {
      if (worker.thread.getState() == Thread.State.RUNNABLE && worker.equals(leader)) {
        return false; // the latest worker may just be short of CPU time
      }
      Object blocker = LockSupport.getBlocker(worker.thread);
      others += blocker instanceof CompletableFuture.AsynchronousCompletionTask ? 0 : 1;
    }
    return others < threadLimit;
  }

  /** Marks a worker as idle, unless a task arrived whose submitter may be relying on it. */
  private synchronized void rest(Worker worker) {
    if (worker.equals(leader)) {
      leader = null;
    }
    if (tasks.isEmpty()) {
      worker.parked = true;
      idle.push(worker);
    } else if (leader == null) {
      leader = worker;
    }
  }

  /** Removes a worker that is still idle or is surplus. Returns false if it must continue. */
  private synchronized boolean retire(Worker worker) {
    if (!idle.remove(worker) && (!overLimit || worker.equals(leader))) {
      return false;
    }
    workers.remove(worker);
    overLimit = workers.size() > threadLimit;
    scheduleCheck();
    notifyAll();
    return true;
  }

  private final class Worker {
    final Thread thread = threads.newThread(this::work);
    volatile boolean parked;

    /** The number of tasks that this worker has finished. */
    volatile long finished;

    private void work() {
      CURRENT.set(this);
      thread.setContextClassLoader(classLoader);
      long count = 0;
      boolean needed = true;
      while (needed || !retire(this)) {
        if (runNext()) {
          finished = ++count;
          needed = !overLimit;
        } else {
          needed = awaitWakeUp();
        }
      }
    }

    private boolean runNext() {
      Runnable task = tasks.poll();
      if (task == null) {
        return false;
      }
      started.incrementAndGet();
      scheduleCheck();
      Thread.interrupted(); // an interrupt was meant for an earlier task
      try {
        task.run();
      } catch (Throwable e) {
        thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
      }
      return true;
    }

    /** Returns false if the pool was closed or had no work for this worker in time. */
    private boolean awaitWakeUp() {
      rest(this);
      long end = Ticker.system().nanos() + IDLE_NANOS;
      while (parked && !closed && end - Ticker.system().nanos() > 0) {
        Thread.interrupted();
        LockSupport.parkNanos(this, end - Ticker.system().nanos());
      }
      return !parked;
    }
  }
}
