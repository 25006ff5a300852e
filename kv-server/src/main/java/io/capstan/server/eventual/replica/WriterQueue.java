package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Flushes;
import io.capstan.server.core.quorum.Footprints;
import io.capstan.server.eventual.replica.MergedBatch.Task;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The work queue of a {@link ReplicaWriter}. While work is pending, exactly one turn is scheduled
 * or running. Thread-safe; callers never block.
 */
final class WriterQueue {
  /** The most rows that share a sync, which limits the throughput of a slow disk. */
  private static final int BATCH_ROWS_MAX = 8192;

  private final Executor turns;
  private final Runnable turn;
  private final Runnable beginTurn = this::beginTurn;
  private final long bytesMax;

  private final ReentrantLock lock = new ReentrantLock();
  // Guarded by lock.
  private final ArrayDeque<Task> tasks = new ArrayDeque<>();
  private final ArrayDeque<Leaving> leaving = new ArrayDeque<>();
  private final ArrayDeque<CompletableFuture<Void>> flushes = new ArrayDeque<>();
  private long bytes;
  // The part of bytes that the current turn has taken, and holds until its sync ends.
  private long takenBytes;
  private boolean closed;
  private boolean removalDue;
  // Whether a turn is scheduled or running.
  private boolean turnActive;

  /** A pending removal of a slice's rows. */
  record Leaving(int slice, CompletableFuture<Void> removed) {}

  /**
   * Creates an empty queue.
   *
   * @param turn the task that processes the queue; it must finish by calling {@link #endTurn}
   * @param bytesMax the maximum size of queued rows, beyond which tasks are rejected
   */
  WriterQueue(Executor turns, Runnable turn, long bytesMax) {
    this.turns = turns;
    this.turn = turn;
    this.bytesMax = bytesMax;
  }

  /** Enqueues a task and returns null, or returns the error if the queue is full or closed. */
  @Nullable CapstanException offer(Task task) {
    lock.lock();
    try {
      if (closed) {
        return stopped();
      }
      if (!Footprints.fits(task.bytes(), bytes, bytesMax)) {
        return CapstanException.of(
            Failure.OVERLOADED,
            "%d bytes of rows are waiting for this node's disk; the limit is %d"
                .formatted(bytes, bytesMax));
      }
      tasks.addLast(task);
      bytes += task.bytes();
    } finally {
      lock.unlock();
    }
    Flushes.soon(beginTurn);
    return null;
  }

  private void beginTurn() {
    lock.lock();
    try {
      if (!tasks.isEmpty()) {
        scheduleTurn();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Schedules the removal of a slice's rows. */
  CompletableFuture<Void> remove(int slice) {
    return add(leaving, removed -> new Leaving(slice, removed));
  }

  /** Schedules a sync of the store. */
  CompletableFuture<Void> flush() {
    return add(flushes, flushed -> flushed);
  }

  private <T> CompletableFuture<Void> add(
      ArrayDeque<T> chores, Function<CompletableFuture<Void>, T> chore) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    lock.lock();
    try {
      if (closed) {
        return CompletableFuture.failedFuture(stopped());
      }
      chores.addLast(chore.apply(done));
      scheduleTurn();
      return done;
    } finally {
      lock.unlock();
    }
  }

  private static CapstanException stopped() {
    return CapstanException.of(Failure.UNAVAILABLE, "this node is shutting down");
  }

  /** Schedules the removal of dropped keyspaces' rows. */
  void removeDropped() {
    lock.lock();
    try {
      removalDue = true;
      scheduleTurn();
    } finally {
      lock.unlock();
    }
  }

  /** Schedules a turn, even if no work is queued. */
  void wake() {
    lock.lock();
    try {
      scheduleTurn();
    } finally {
      lock.unlock();
    }
  }

  /** Schedules a turn unless one is active. Requires the lock. */
  private void scheduleTurn() {
    if (!turnActive && !closed) {
      turnActive = true;
      turns.execute(turn);
    }
  }

  /**
   * Ends a turn, and schedules another if work remains.
   *
   * @param isDiskHealthy if false, only queued rows trigger another turn, which rejects them
   * @param idle runs if no turn is scheduled and the queue is open
   */
  void endTurn(boolean isDiskHealthy, Runnable idle) {
    lock.lock();
    try {
      turnActive = false;
      bytes -= takenBytes;
      takenBytes = 0;
      boolean chores = removalDue || !leaving.isEmpty() || !flushes.isEmpty();
      if (!tasks.isEmpty() || (chores && isDiskHealthy)) {
        scheduleTurn();
      } else if (!closed) {
        idle.run();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Removes and returns the next batch of tasks. */
  List<Task> take() {
    lock.lock();
    try {
      List<Task> batch = new ArrayList<>();
      while (!tasks.isEmpty() && batch.size() < BATCH_ROWS_MAX) {
        Task task = tasks.removeFirst();
        takenBytes += task.bytes();
        batch.add(task);
        if (task.removesAll()) {
          break; // later tasks must see the deletion
        }
      }
      return batch;
    } finally {
      lock.unlock();
    }
  }

  /** Returns a task of the current turn to the front of the queue. */
  void putBack(Task task) {
    lock.lock();
    try {
      tasks.addFirst(task);
      takenBytes -= task.bytes();
    } finally {
      lock.unlock();
    }
  }

  /** Returns and clears the flag that requests the removal of dropped keyspaces. */
  boolean takeRemoval() {
    lock.lock();
    try {
      boolean due = removalDue;
      removalDue = false;
      return due;
    } finally {
      lock.unlock();
    }
  }

  @Nullable Leaving takeLeaving() {
    lock.lock();
    try {
      return leaving.pollFirst();
    } finally {
      lock.unlock();
    }
  }

  /** Removes and returns all requests for a sync. */
  List<CompletableFuture<Void>> takeFlushes() {
    lock.lock();
    try {
      List<CompletableFuture<Void>> taken = List.copyOf(flushes);
      flushes.clear();
      return taken;
    } finally {
      lock.unlock();
    }
  }

  /** Rejects all further work. Returns false if the queue was already closed. */
  boolean close() {
    lock.lock();
    try {
      boolean wasOpen = !closed;
      closed = true;
      return wasOpen;
    } finally {
      lock.unlock();
    }
  }
}
