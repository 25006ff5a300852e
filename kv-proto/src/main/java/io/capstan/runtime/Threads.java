package io.capstan.runtime;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/** The factory for all of Capstan's threads: named daemons, which never keep a process alive. */
public final class Threads {
  private Threads() {}

  /** Returns a factory of daemon threads named {@code prefix-0}, {@code prefix-1} and so on. */
  public static ThreadFactory daemon(String prefix) {
    AtomicInteger next = new AtomicInteger();
    return task -> daemon(prefix + "-" + next.getAndIncrement(), task);
  }

  /** Returns a factory of daemon threads that must not block, such as event loops and timers. */
  public static ThreadFactory unblocked(String prefix) {
    AtomicInteger next = new AtomicInteger();
    return task -> new Unblocked(task, prefix + "-" + next.getAndIncrement());
  }

  /** Returns true if the calling thread may block, for example to wait for a response. */
  public static boolean mayBlock() {
    return !(Thread.currentThread() instanceof Unblocked);
  }

  /**
   * Blocks until the blocker is released. The caller's fork-join pool, if any, may add a thread.
   */
  public static void block(ForkJoinPool.ManagedBlocker blocker) throws InterruptedException {
    ForkJoinPool.managedBlock(blocker);
  }

  private static final class Unblocked extends Thread {
    Unblocked(Runnable task, String name) {
      super(task, name);
      setDaemon(true);
    }
  }

  /** Creates a daemon thread without starting it. */
  public static Thread daemon(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }

  /** Creates and starts a daemon thread. */
  public static Thread start(String name, Runnable task) {
    Thread thread = daemon(name, task);
    thread.start();
    return thread;
  }

  /**
   * Creates a single-threaded scheduler for short, non-blocking tasks. Canceled tasks are removed
   * from the queue immediately. The exception of a task goes to the thread's uncaught exception
   * handler, so its future may be discarded. A periodic task keeps running after it throws, and
   * only the first of consecutive failures is reported.
   */
  public static ScheduledExecutorService scheduler(String name) {
    return new ResilientScheduler(unblocked(name));
  }

  /** Creates a pool whose threads end when idle. The caller must limit the concurrent tasks. */
  public static ExecutorService onDemand(String name) {
    return Executors.newCachedThreadPool(daemon(name));
  }

  /** Creates a fixed thread pool. Its queue is unbounded, so the caller must limit submissions. */
  public static ExecutorService fixed(String name, int threads) {
    return Executors.newFixedThreadPool(threads, daemon(name));
  }
}
