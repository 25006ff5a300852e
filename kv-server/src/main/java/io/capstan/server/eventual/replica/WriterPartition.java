package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.server.scheduling.DiskStalls;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The writer of a subset of the slices. Each pass merges queued rows with the stored ones, writes
 * one batch of bounded size and passes it to the {@link GroupCommit}. The passes of a partition run
 * one at a time, which makes read-merge-write atomic. Thread-safe.
 */
final class WriterPartition {
  private final ReplicaState state;
  private final WriterRuntime runtime;
  private final GroupCommit commit;
  private final ReadAhead readAhead;
  private final WriterQueue queue;
  private final DiskStalls.Writer disk;

  WriterPartition(
      ReplicaState state, WriterRuntime runtime, GroupCommit commit, ReadAhead readAhead) {
    this.state = state;
    this.runtime = runtime;
    this.commit = commit;
    this.readAhead = readAhead;
    this.disk = runtime.stalls().writer();
    this.queue =
        new WriterQueue(
            runtime.threads(), () -> runtime.lock().share(this::pass), runtime.budget());
  }

  WriterQueue queue() {
    return queue;
  }

  /** Schedules a task between two batches. */
  CompletionStage<Void> exclusively(Runnable task) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    Runnable ifHealthy =
        () -> {
          runtime.requireHealthy();
          task.run();
        };
    return queue.offerJob(() -> runtime.run(ifHealthy, done))
        ? done
        : CompletableFuture.failedFuture(WriterRuntime.stopped());
  }

  private void pass() {
    try {
      process(queue.take());
    } finally {
      runtime.lock().release();
      queue.endPass(); // before the sync, so that another thread can write the next batch
    }
    commit.advance();
  }

  /** Writes the remaining work of a closed queue. Requires the exclusive lock. */
  void drain() {
    while (queue.hasWork()) {
      process(queue.take());
    }
  }

  private void process(WriterQueue.Work work) {
    try {
      if (work.job() != null) {
        disk.begin();
        work.job().run();
      }
      Throwable cause = runtime.health().failure();
      if (cause != null) {
        fail(work, cause);
      } else if (!work.tasks().isEmpty() || !work.flushes().isEmpty()) {
        disk.begin();
        write(work);
      }
      // LinkageError: a library was replaced while running
    } catch (RuntimeException | LinkageError e) {
      runtime.health().failed(e);
      fail(work, e);
    } finally {
      disk.end();
    }
  }

  private void write(WriterQueue.Work work) {
    MergedBatch batch = MergedBatch.of(state, work.tasks(), readAhead.fetch(work.tasks()));
    UnsyncedRows.Batch rows = state.unsynced().begin(batch.tasks());
    try {
      batch.write();
    } catch (RuntimeException | LinkageError e) {
      state.unsynced().abandon(rows);
      runtime.replies().execute(() -> rows.synced().completeExceptionally(WriterHealth.refusal(e)));
      throw e;
    }
    state.stampConflicts().note(batch.results());
    commit.add(new WrittenBatch(batch.tasks(), batch.results(), work.flushes(), rows));
    queue.putBack(batch.postponed());
  }

  private void fail(WriterQueue.Work work, Throwable cause) {
    CapstanException refusal = WriterHealth.refusal(cause);
    runtime.budget().release(work.tasks());
    runtime
        .replies()
        .execute(() -> {
          work.tasks().forEach(task -> task.promise().completeExceptionally(refusal));
          work.flushes().forEach(flush -> flush.completeExceptionally(refusal));
        });
  }
}
