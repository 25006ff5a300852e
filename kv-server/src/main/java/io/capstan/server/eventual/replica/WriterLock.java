package io.capstan.server.eventual.replica;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;

/**
 * An asynchronous read-write lock on the store. Batches and syncs share it, whereas bulk deletions,
 * recovery and shutdown hold it exclusively. Waiting work occupies no thread, and shared and
 * exclusive tasks alternate, so that neither kind starves. Thread-safe.
 */
final class WriterLock {
  private final Executor threads;

  // Guarded by this. An exclusive task stays at the head of its queue while it runs.
  private final Queue<Runnable> exclusive = new ArrayDeque<>();
  private final List<Runnable> waiting = new ArrayList<>();
  private int holders;
  private boolean closed;

  WriterLock(Executor threads) {
    this.threads = threads;
  }

  /**
   * Runs a task with the shared lock, on the calling thread if the lock is available. The task must
   * cause one call of {@link #release}. It never runs if the lock is closed first.
   */
  void share(Runnable task) {
    synchronized (this) {
      if (closed || !exclusive.isEmpty()) {
        waiting.add(task);
        return;
      }
      holders++;
    }
    task.run();
  }

  synchronized void release() {
    holders--;
    startExclusive();
  }

  /** Schedules a task that runs alone. Returns false if the lock is closed. */
  synchronized boolean exclusively(Runnable task) {
    if (closed) {
      return false;
    }
    exclusive.add(task);
    if (exclusive.size() == 1) {
      startExclusive();
    }
    return true;
  }

  /** Schedules the final exclusive task. Returns false if the lock was already closed. */
  synchronized boolean close(Runnable last) {
    boolean wasOpen = exclusively(last);
    closed = true;
    return wasOpen;
  }

  private void startExclusive() {
    Runnable task = exclusive.peek();
    if (task != null && holders == 0) {
      threads.execute(() -> {
        try {
          task.run();
        } finally {
          endExclusive();
        }
      });
    }
  }

  private synchronized void endExclusive() {
    exclusive.remove();
    if (!closed) {
      holders += waiting.size();
      waiting.forEach(threads::execute);
      waiting.clear();
    }
    startExclusive();
  }
}
