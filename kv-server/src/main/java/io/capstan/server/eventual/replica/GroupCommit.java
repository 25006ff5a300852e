package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.scheduling.DiskStalls;
import io.capstan.server.storage.RowStore;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The sync that all partitions of a {@link ReplicaWriter} share. One sync runs at a time, while the
 * partitions continue to write. It acknowledges only the batches that were written before it began.
 * The thread that wrote a batch also syncs it if it can, so a lone write stays on one thread.
 *
 * <p>Batches with a sync interval are acknowledged without a sync, but not while one is running.
 * Otherwise a hung disk could lose more than one interval of writes. Thread-safe.
 */
final class GroupCommit {
  /**
   * A sync costs as much CPU time as a dozen rows. With fewer rows than this, it therefore waits
   * for batches that are already being written, for at most {@link #GATHER_NANOS}.
   */
  private static final int GATHER_ROWS = 128;

  private static final long GATHER_NANOS = 2_000_000;
  private static final long NEVER = Long.MAX_VALUE;

  private final ReplicaState state;
  private final WriterRuntime runtime;
  private final Ticker ticker;
  private final BooleanSupplier isWriting;
  private final DiskStalls.Writer disk;

  // Guarded by this.
  private List<WrittenBatch> pending = new ArrayList<>();
  private int pendingRows;
  private long pendingWithinNanos = NEVER;
  private boolean isSyncing;
  private boolean isDue;
  private @Nullable Future<?> alarm;
  private long alarmNanos;

  /**
   * Creates an idle instance.
   *
   * @param isWriting tests, without blocking, whether a partition is about to add a batch
   */
  GroupCommit(ReplicaState state, WriterRuntime runtime, Ticker ticker, BooleanSupplier isWriting) {
    this.state = state;
    this.runtime = runtime;
    this.ticker = ticker;
    this.isWriting = isWriting;
    this.disk = runtime.stalls().writer();
  }

  /** Adds a batch. The caller must still hold the lock under which it wrote the batch. */
  synchronized void add(WrittenBatch batch) {
    pending.add(batch);
    pendingRows += batch.tasks().size();
    pendingWithinNanos = Math.min(pendingWithinNanos, batch.syncWithinNanos());
  }

  /** Syncs on this thread if a sync is due, or acknowledges the batches that need none yet. */
  void advance() {
    if (claimSync()) {
      runtime.lock().share(this::sync);
    } else {
      finish(takeDeferred(), runtime.health().failure());
    }
  }

  private synchronized boolean claimSync() {
    if (isSyncing || (!isDue && pendingWithinNanos > 0)) {
      return false;
    }
    if (!isDue && pendingRows < GATHER_ROWS && isWriting.getAsBoolean()) {
      syncWithin(GATHER_NANOS);
      return false;
    }
    isSyncing = true;
    return true;
  }

  private synchronized List<WrittenBatch> takeDeferred() {
    if (isSyncing || pending.isEmpty() || pendingWithinNanos == 0) {
      return List.of();
    }
    syncWithin(pendingWithinNanos);
    return take();
  }

  private void syncWithin(long nanos) {
    long dueNanos = ticker.nanos() + nanos;
    if (alarm == null || dueNanos - alarmNanos < 0) {
      cancelAlarm();
      alarmNanos = dueNanos;
      alarm = runtime.threads().schedule(this::onAlarm, nanos, TimeUnit.NANOSECONDS);
    }
  }

  private void cancelAlarm() {
    if (alarm != null) {
      alarm.cancel(false);
      alarm = null;
    }
  }

  private void onAlarm() {
    synchronized (this) {
      isDue = true;
    }
    advance();
  }

  private synchronized List<WrittenBatch> take() {
    List<WrittenBatch> taken = pending;
    pending = new ArrayList<>();
    pendingRows = 0;
    pendingWithinNanos = NEVER;
    return taken;
  }

  private synchronized List<WrittenBatch> takeForSync() {
    cancelAlarm();
    isDue = false;
    return take();
  }

  private void sync() {
    List<WrittenBatch> covered = takeForSync();
    Futures.onCompletion(
        flush(),
        (done, failure) -> {
          runtime.lock().release();
          endSync(); // first, so that the next sync overlaps the callbacks
          finish(covered, failure);
        });
  }

  /** Syncs the store, unless it has failed: a sync after a failed one can falsely succeed. */
  private CompletionStage<Void> flush() {
    Throwable cause = runtime.health().failure();
    if (cause != null) {
      return CompletableFuture.failedFuture(cause);
    }
    disk.begin();
    return CompletableFuture.completedFuture(state.store())
        .thenCompose(RowStore::beginFlush)
        .whenComplete((done, failure) -> {
          disk.end();
          if (failure != null) {
            runtime.health().failed(Futures.unwrap(failure));
          }
        });
  }

  private synchronized void endSync() {
    isSyncing = false;
    if (isDue || !pending.isEmpty()) {
      runtime.threads().execute(this::advance);
    }
  }

  /** Fails the batches that no sync has covered yet. */
  void failPending(Throwable cause) {
    finish(take(), cause);
  }

  /** Syncs for the last time, if anything is unsynced. Requires the exclusive lock. */
  void close() {
    if (hasUnsynced()) {
      List<WrittenBatch> covered = takeForSync();
      Futures.onCompletion(flush(), (done, failure) -> finish(covered, failure));
    }
  }

  private synchronized boolean hasUnsynced() {
    return alarm != null || !pending.isEmpty();
  }

  /** Responds in one series, so that the responses to each peer share a frame. */
  private void finish(List<WrittenBatch> batches, @Nullable Throwable failure) {
    if (batches.isEmpty()) {
      return;
    }
    batches.forEach(batch -> runtime.budget().release(batch.tasks()));
    if (failure == null) {
      batches.forEach(batch -> state.unsynced().end(batch.rows()));
      Flushes.after(() -> batches.forEach(batch -> batch.complete(runtime.replies())));
    } else {
      CapstanException refusal = WriterHealth.refusal(Futures.unwrap(failure));
      runtime.replies().execute(() -> batches.forEach(batch -> batch.fail(refusal)));
    }
  }
}
