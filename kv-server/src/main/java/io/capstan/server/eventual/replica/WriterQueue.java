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
 * The work queue of a {@link WriterPartition}. While work is pending, exactly one pass is scheduled
 * or running. Thread-safe; callers never block.
 */
final class WriterQueue {
  private static final int PASS_ROWS_MAX = 8192;

  private final Executor threads;
  private final Runnable pass;
  private final Runnable schedulePass = this::schedulePass;
  private final WriterBudget budget;

  // Guarded by this.
  private final ArrayDeque<Task> tasks = new ArrayDeque<>();
  private final ArrayDeque<Runnable> jobs = new ArrayDeque<>();
  private final List<CompletableFuture<Void>> flushes = new ArrayList<>();
  private boolean closed;
  // Written under the monitor.
  private volatile boolean isActive;

  /**
   * The work of one pass.
   *
   * @param job a task that needs the partition for itself, or null
   */
  record Work(@Nullable Runnable job, List<Task> tasks, List<CompletableFuture<Void>> flushes) {}

  /**
   * Creates an empty queue.
   *
   * @param pass the task that processes the queue; it must finish by calling {@link #endPass}
   */
  WriterQueue(Executor threads, Runnable pass, WriterBudget budget) {
    this.threads = threads;
    this.pass = pass;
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
    Flushes.soon(schedulePass);
    return null;
  }

  /** Enqueues a job that runs between two batches. Returns false if the queue is closed. */
  synchronized boolean offerJob(Runnable job) {
    if (!closed) {
      jobs.addLast(job);
      schedulePass();
    }
    return !closed;
  }

  /** Requests a sync after the next pass. */
  synchronized CompletableFuture<Void> flush() {
    if (closed) {
      return CompletableFuture.failedFuture(WriterRuntime.stopped());
    }
    CompletableFuture<Void> flushed = new CompletableFuture<>();
    flushes.add(flushed);
    schedulePass();
    return flushed;
  }

  private synchronized void schedulePass() {
    if (!isActive) {
      endPass();
    }
  }

  /** Schedules the next pass if work is pending. */
  synchronized void endPass() {
    isActive = !closed && hasWork();
    if (isActive) {
      threads.execute(pass);
    }
  }

  synchronized boolean hasWork() {
    return !tasks.isEmpty() || !jobs.isEmpty() || !flushes.isEmpty();
  }

  /** Returns true if a pass is scheduled or running. */
  boolean isActive() {
    return isActive;
  }

  /** Removes and returns the work of the next pass. */
  synchronized Work take() {
    List<Task> batch = new ArrayList<>(Math.min(tasks.size(), PASS_ROWS_MAX));
    while (!tasks.isEmpty() && batch.size() < PASS_ROWS_MAX) {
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

  /** Returns tasks of the current pass to the front of the queue, in the given order. */
  synchronized void putBack(List<Task> unwritten) {
    for (int i = unwritten.size() - 1; i >= 0; i--) {
      tasks.addFirst(unwritten.get(i));
    }
  }

  /** Rejects all further work, and schedules no more passes. */
  synchronized void close() {
    closed = true;
  }
}
