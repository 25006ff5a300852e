package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.runtime.Flushes;
import io.capstan.server.eventual.replica.MergedBatch.Task;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The work queue of a {@link WriterPartition}. While work is pending, exactly one turn is scheduled
 * or running. Thread-safe; callers never block.
 */
final class WriterQueue {
  private static final int TURN_ROWS_MAX = 8192;

  private final Executor threads;
  private final Runnable turn;
  private final Runnable scheduleTurn = this::scheduleTurn;
  private final WriterBudget budget;

  // Guarded by this.
  private final ArrayDeque<Task> tasks = new ArrayDeque<>();
  private final ArrayDeque<Runnable> jobs = new ArrayDeque<>();
  private final List<CompletableFuture<Void>> flushes = new ArrayList<>();
  private boolean closed;
  // Written under the monitor.
  private volatile boolean isActive;

  /**
   * The work of one turn.
   *
   * @param job a task that needs the partition for itself, or null
   */
  record Work(@Nullable Runnable job, List<Task> tasks, List<CompletableFuture<Void>> flushes) {}

  /**
   * Creates an empty queue.
   *
   * @param turn the task that processes the queue; it must finish by calling {@link #endTurn}
   */
  WriterQueue(Executor threads, Runnable turn, WriterBudget budget) {
    this.threads = threads;
    this.turn = turn;
    this.budget = budget;
  }

  /** Enqueues a task and returns null, or returns the error if the queue is full or closed. */
  @Nullable CapstanException offer(Task task) {
    synchronized (this) {
      CapstanException refusal = closed ? WriterRuntime.stopped() : budget.acquire(task);
      if (refusal != null) {
        return refusal;
      }
      tasks.addLast(task);
    }
    Flushes.soon(scheduleTurn);
    return null;
  }

  /** Enqueues a job that runs between two batches. Returns false if the queue is closed. */
  synchronized boolean offerJob(Runnable job) {
    if (!closed) {
      jobs.addLast(job);
      scheduleTurn();
    }
    return !closed;
  }

  /** Requests a sync after the next turn. */
  synchronized CompletableFuture<Void> flush() {
    if (closed) {
      return CompletableFuture.failedFuture(WriterRuntime.stopped());
    }
    CompletableFuture<Void> flushed = new CompletableFuture<>();
    flushes.add(flushed);
    scheduleTurn();
    return flushed;
  }

  private synchronized void scheduleTurn() {
    if (!isActive) {
      endTurn();
    }
  }

  /** Schedules the next turn if work is pending. */
  synchronized void endTurn() {
    isActive = !closed && hasWork();
    if (isActive) {
      threads.execute(turn);
    }
  }

  synchronized boolean hasWork() {
    return !tasks.isEmpty() || !jobs.isEmpty() || !flushes.isEmpty();
  }

  /** Returns true if a turn is scheduled or running. */
  boolean isActive() {
    return isActive;
  }

  /** Removes and returns the work of the next turn. */
  synchronized Work take() {
    List<Task> batch = new ArrayList<>(Math.min(tasks.size(), TURN_ROWS_MAX));
    while (!tasks.isEmpty() && batch.size() < TURN_ROWS_MAX) {
      Task task = tasks.removeFirst();
      batch.add(task);
      if (task.removesAll()) {
        break; // later tasks must see the deletion
      }
    }
    Work work = new Work(jobs.pollFirst(), batch, List.copyOf(flushes));
    flushes.clear();
    return work;
  }

  /** Returns tasks of the current turn to the front of the queue, in the given order. */
  synchronized void putBack(List<Task> unwritten) {
    for (int i = unwritten.size() - 1; i >= 0; i--) {
      tasks.addFirst(unwritten.get(i));
    }
  }

  /** Rejects all further work, and schedules no more turns. */
  synchronized void close() {
    closed = true;
  }
}
