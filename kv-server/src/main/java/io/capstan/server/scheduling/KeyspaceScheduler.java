package io.capstan.server.scheduling;

import static java.util.Objects.requireNonNull;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * A round-robin scheduler of keyspaces' expensive tasks on a shared thread pool. Each keyspace has
 * at most one task in the pool's queue, and submits its next when that one starts. A keyspace can
 * therefore use every thread, but other work never waits behind its backlog. Thread-safe.
 */
public final class KeyspaceScheduler {
  private final Executor pool;

  // Guarded by this. A keyspace has an entry while it has a slot in the pool's queue.
  private final Map<Integer, Queue<Runnable>> backlogs = new HashMap<>();

  public KeyspaceScheduler(Executor pool) {
    this.pool = pool;
  }

  /** Returns the executor of a keyspace, which starts tasks in order. */
  public Executor of(int keyspaceIncarnation) {
    return task -> {
      if (add(keyspaceIncarnation, task)) {
        requestSlot(keyspaceIncarnation);
      }
    };
  }

  private synchronized boolean add(int keyspace, Runnable task) {
    Queue<Runnable> backlog = backlogs.computeIfAbsent(keyspace, unused -> new ArrayDeque<>());
    backlog.add(task);
    return backlog.size() == 1;
  }

  private void requestSlot(int keyspace) {
    pool.execute(() -> runNext(keyspace));
  }

  private void runNext(int keyspace) {
    Runnable task;
    boolean more;
    synchronized (this) {
      Queue<Runnable> backlog = requireNonNull(backlogs.get(keyspace));
      task = backlog.remove();
      more = !backlog.isEmpty();
      if (!more) {
        backlogs.remove(keyspace);
      }
    }
    try {
      if (more) {
        requestSlot(keyspace);
      }
    } catch (RejectedExecutionException shutDown) {
      // The backlog is discarded like the pool's own queue.
    }
    task.run();
  }
}
