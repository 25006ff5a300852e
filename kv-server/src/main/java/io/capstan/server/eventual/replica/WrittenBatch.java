package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.eventual.replica.MergedBatch.Task;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * A batch that is in the store, and whose callers wait for their results.
 *
 * @param results the result of each task, by position
 * @param flushes the requests for a sync that covers this batch
 * @param rows the registration that delays reads of the batch's rows
 */
record WrittenBatch(
    List<Task> tasks,
    List<Stored> results,
    List<CompletableFuture<Void>> flushes,
    UnsyncedRows.Batch rows) {

  /** Returns how long the sync may follow the acknowledgment, or 0 if it must come first. */
  long syncWithinNanos() {
    long nanos = flushes.isEmpty() ? Long.MAX_VALUE : 0;
    for (int i = 0; i < tasks.size() && nanos > 0; i++) {
      nanos = Math.min(nanos, tasks.get(i).syncWithin().toNanos());
    }
    return nanos;
  }

  /** Acknowledges the rows on this thread, and leaves waiting reads and flushes to the workers. */
  void complete(Executor workers) {
    if (flushes.isEmpty() && rows.synced().getNumberOfDependents() == 0) {
      resumeWaiters();
    } else {
      workers.execute(this::resumeWaiters);
    }
    for (int i = 0; i < tasks.size(); i++) {
      tasks.get(i).promise().complete(results.get(i));
    }
  }

  private void resumeWaiters() {
    rows.synced().complete(null);
    flushes.forEach(flush -> flush.complete(null));
  }

  void fail(CapstanException refusal) {
    rows.synced().completeExceptionally(refusal);
    tasks.forEach(task -> task.promise().completeExceptionally(refusal));
    flushes.forEach(flush -> flush.completeExceptionally(refusal));
  }
}
