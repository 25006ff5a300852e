package io.capstan.server.replication.quorum;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Flushes;
import io.capstan.server.replication.quorum.MergedBatch.Task;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link ReplicaWriter} has yet to do. As long as there is something, a turn is on its way:
 * one at a time.
 *
 * <p>Thread safety: safe for use by several threads. Callers never block.
 */
final class WriterQueue {
  private static final int BATCH_ROWS_MAX = 1024;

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
  private boolean closed;
  private boolean removalDue;
  // Whether a turn goes on, or is on its way.
  private boolean turning;

  /** A slice whose rows are to go. */
  record Leaving(int slice, CompletableFuture<Void> removed) {}

  /**
   * An empty queue.
   *
   * @param turn ends with {@link #endTurn}
   * @param bytesMax of rows that wait to be written, beyond which tasks are refused
   */
  WriterQueue(Executor turns, Runnable turn, long bytesMax) {
    this.turns = turns;
    this.turn = turn;
    this.bytesMax = bytesMax;
  }

  /** Adds a row that is to be written; gives the refusal when there is no room for it. */
  @Nullable CapstanException offer(Task task) {
    lock.lock();
    try {
      if (closed) {
        return stopped();
      }
      if (bytes + task.bytes() > bytesMax) {
        return CapstanException.of(
            Failure.OVERLOADED,
            "%d bytes of rows wait for this node's disk; at most %d".formatted(bytes, bytesMax));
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
        takeTurn();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Has the rows of a slice go. */
  CompletableFuture<Void> remove(int slice) {
    return add(leaving, removed -> new Leaving(slice, removed));
  }

  /** Has everything brought to the disk that was offered before. */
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
      takeTurn();
      return done;
    } finally {
      lock.unlock();
    }
  }

  private static CapstanException stopped() {
    return CapstanException.of(Failure.UNAVAILABLE, "this node stops");
  }

  /** Has the rows of dropped keyspaces go. */
  void removeDropped() {
    lock.lock();
    try {
      removalDue = true;
      takeTurn();
    } finally {
      lock.unlock();
    }
  }

  /** Has a turn begin soon, whether or not there is something to do. */
  void wake() {
    lock.lock();
    try {
      takeTurn();
    } finally {
      lock.unlock();
    }
  }

  /** The caller holds the lock. */
  private void takeTurn() {
    if (!turning && !closed) {
      turning = true;
      turns.execute(turn);
    }
  }

  /**
   * A turn has ended.
   *
   * @param isDiskWell while it is not, only rows are taken, to be refused
   * @param idle what to do when there is nothing to do now, and the queue is open
   */
  void endTurn(boolean isDiskWell, Runnable idle) {
    lock.lock();
    try {
      turning = false;
      boolean chores = removalDue || !leaving.isEmpty() || !flushes.isEmpty();
      if (!tasks.isEmpty() || (chores && isDiskWell)) {
        takeTurn();
      } else if (!closed) {
        idle.run();
      }
    } finally {
      lock.unlock();
    }
  }

  /** The rows that have queued up, or the first part of them. */
  List<Task> take() {
    lock.lock();
    try {
      List<Task> batch = new ArrayList<>();
      while (!tasks.isEmpty() && batch.size() < BATCH_ROWS_MAX) {
        Task task = tasks.removeFirst();
        bytes -= task.bytes();
        batch.add(task);
        if (task.removesAll()) {
          break; // what comes next must find them gone
        }
      }
      return batch;
    } finally {
      lock.unlock();
    }
  }

  /** Whether the rows of dropped keyspaces are to go; from then on they are not. */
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

  /** Takes a slice whose rows are to go. Null: there is none. */
  @Nullable Leaving takeLeaving() {
    return poll(leaving);
  }

  /** Takes one who waits for the disk. Null: there is none. */
  @Nullable CompletableFuture<Void> takeFlush() {
    return poll(flushes);
  }

  private <T> @Nullable T poll(ArrayDeque<T> chores) {
    lock.lock();
    try {
      return chores.pollFirst();
    } finally {
      lock.unlock();
    }
  }

  /** Refuses everything from now on; false: it did already. */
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
