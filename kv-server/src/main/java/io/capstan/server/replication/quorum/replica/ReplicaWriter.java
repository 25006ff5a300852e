package io.capstan.server.replication.quorum.replica;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.replication.quorum.Stored;
import io.capstan.server.replication.quorum.feed.ConflictJournal;
import io.capstan.server.replication.quorum.feed.MergeFeeds;
import io.capstan.server.replication.quorum.merkle.MerkleTrees;
import io.capstan.server.replication.quorum.replica.MergedBatch.Source;
import io.capstan.server.replication.quorum.replica.MergedBatch.Task;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreCorruptException;
import io.capstan.server.storage.StoreException;
import io.capstan.version.Version;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single writer of this node's rows in EVENTUAL keyspaces. Each turn drains the queue, merges
 * each row with the stored one, writes one batch and syncs once (group commit). Turns run one at a
 * time, which makes read-merge-write atomic and prevents writes to a dropped keyspace after its
 * rows are deleted.
 *
 * <p>After a failed write or sync, all writes are rejected until the disk recovers. The writer
 * tries to reopen the store once a second, so that later writes build on the state that is actually
 * on disk.
 *
 * <p>Thread safety: safe for concurrent use. Callers never block.
 */
public final class ReplicaWriter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaWriter.class);
  private static final long CLOSE_TIMEOUT_MILLIS = 2000;
  private static final long RETRY_NANOS = 1_000_000_000;

  private final RowStore store;
  private final Ticker ticker;
  private final IntPredicate isDropped;
  private final Executor replies;
  private final ClosedStamps closedStamps;
  private final HintTotals hints;
  private final MerkleTrees trees;
  private final UnsyncedRows unsynced;
  private final ReadAhead readAhead;
  private final ConflictJournal conflicts;
  private final MergeFeeds feeds;
  private final ScheduledExecutorService turns;
  private final WriterQueue queue;
  private final StampConflicts stampConflicts = new StampConflicts();

  // The time of the next sync or, after a failure, of the next recovery attempt; null if nothing is
  // due. Confined to the writer's thread.
  private @Nullable Long dueNanos;
  // The timer that starts a turn at that time.
  private @Nullable Future<?> alarm;
  private long alarmNanos;

  private volatile @Nullable Throwable failure;

  private ReplicaWriter(
      RowStore store,
      Ticker ticker,
      IntPredicate isDropped,
      ClosedStamps closedStamps,
      IntUnaryOperator conflictsMax,
      Executor replies,
      Executor readers,
      long queuedBytesMax,
      ScheduledExecutorService turns) {
    this.store = store;
    this.ticker = ticker;
    this.isDropped = isDropped;
    this.closedStamps = closedStamps;
    this.replies = replies;
    this.hints = HintTotals.of(store);
    this.trees = new MerkleTrees(store, ticker);
    this.unsynced = new UnsyncedRows(replies);
    this.readAhead = new ReadAhead(store, ticker, readers);
    this.conflicts = new ConflictJournal(store, conflictsMax);
    this.feeds = new MergeFeeds(ticker, replies);
    this.turns = turns;
    this.queue = new WriterQueue(turns, this::turn, queuedBytesMax);
  }

  /**
   * Starts a writer on a new thread, without tombstone GC.
   *
   * @param isDropped tests whether a keyspace incarnation is dropped; once true, it must stay true
   * @param replies completes callers' futures
   * @param queuedBytesMax the maximum size of queued rows, beyond which writes are rejected
   */
  public static ReplicaWriter start(
      RowStore store,
      Ticker ticker,
      IntPredicate isDropped,
      Executor replies,
      long queuedBytesMax) {
    return on(thread(), store, ticker, isDropped, ClosedStamps.none(), replies, queuedBytesMax);
  }

  /** Returns a new single-threaded executor for one writer. */
  public static ScheduledExecutorService thread() {
    ScheduledThreadPoolExecutor thread =
        new ScheduledThreadPoolExecutor(1, Threads.daemon("capstan-replica-writer"));
    thread.setRemoveOnCancelPolicy(true);
    return thread;
  }

  /** Returns a new thread pool for one writer's prefetching. */
  public static ExecutorService readers() {
    return Threads.fixed("capstan-fetch", ReadAhead.THREADS);
  }

  /**
   * Creates a writer like {@link #start}, but on the given executor.
   *
   * @param closedStamps the watermarks below which rows are rejected
   * @param turns a single-threaded executor that may be blocked and is shut down with the writer
   */
  public static ReplicaWriter on(
      ScheduledExecutorService turns,
      RowStore store,
      Ticker ticker,
      IntPredicate isDropped,
      ClosedStamps closedStamps,
      Executor replies,
      long queuedBytesMax) {
    return on(
        turns,
        store,
        ticker,
        isDropped,
        closedStamps,
        keyspace -> 0,
        replies,
        Runnable::run,
        queuedBytesMax);
  }

  /**
   * Creates a writer with a conflict journal and prefetching.
   *
   * @param conflictsMax maps a keyspace incarnation to its journal's capacity: 0 if it has no
   *     journal, negative if currently unknown
   * @param readers prefetches rows that are about to be replaced
   */
  public static ReplicaWriter on(
      ScheduledExecutorService turns,
      RowStore store,
      Ticker ticker,
      IntPredicate isDropped,
      ClosedStamps closedStamps,
      IntUnaryOperator conflictsMax,
      Executor replies,
      Executor readers,
      long queuedBytesMax) {
    return new ReplicaWriter(
        store,
        ticker,
        isDropped,
        closedStamps,
        conflictsMax,
        replies,
        readers,
        queuedBytesMax,
        turns);
  }

  /**
   * Stores a row unless a newer one exists. The stage fails with KEYSPACE_GONE if the keyspace is
   * dropped before the row is written.
   *
   * @param key the storage key
   * @param syncWithin if zero, the stage completes once the row is synced; otherwise it completes
   *     once the row is written, and the sync follows within this time
   */
  public CompletionStage<Stored> store(byte[] key, Row row, Duration syncWithin) {
    return store(key, row, Source.WRITE, syncWithin);
  }

  /** Stores a row from the given source; see {@link #store}. */
  CompletionStage<Stored> store(byte[] key, Row row, Source source, Duration syncWithin) {
    return enqueue(new Task(key, row, null, source, syncWithin, new CompletableFuture<>()));
  }

  /**
   * Removes a row if it still has the given version. The sync follows within {@code syncWithin}.
   */
  public CompletionStage<Stored> remove(byte[] key, Version version, Duration syncWithin) {
    return enqueue(
        new Task(key, null, version, Source.WRITE, syncWithin, new CompletableFuture<>()));
  }

  /** Removes all hints with the given key prefix, even if they are unreadable. */
  public CompletionStage<Stored> removeHints(byte[] prefix, Duration syncWithin) {
    return enqueue(
        new Task(prefix, null, null, Source.WRITE, syncWithin, new CompletableFuture<>()));
  }

  /**
   * Schedules the deletion of dropped keyspaces' rows and the trimming of conflict journals. Call
   * this after a keyspace is dropped or altered.
   */
  public void removeDropped() {
    queue.removeDropped();
  }

  /** Removes the rows of a slice from all keyspaces. */
  public CompletionStage<Void> removeSlice(int slice) {
    return queue.remove(slice);
  }

  /**
   * Syncs all rows accepted before this call. Rows written afterward are checked against the
   * current {@link ClosedStamps}.
   */
  public CompletionStage<Void> flush() {
    Throwable cause = failure;
    return cause == null ? queue.flush() : CompletableFuture.failedFuture(refusal(cause));
  }

  /**
   * Replaces the store with a copy of its readable rows. Writes are rejected in the meantime, as
   * after a disk failure.
   *
   * @param noteLoss runs before the copy replaces the store
   */
  public CompletionStage<Void> salvage(Runnable noteLoss) {
    return CompletableFuture.runAsync(
        () -> {
          refuseUntilReopened(new StoreException("a corrupt file is being repaired", null));
          try {
            store.salvage(
                copy -> {
                  HintTotals.invalidate(copy);
                  noteLoss.run();
                });
          } finally {
            queue.wake();
          }
        },
        turns);
  }

  /** Returns the tracker of rows that are written but not yet synced. */
  UnsyncedRows unsynced() {
    return unsynced;
  }

  /** Returns the Merkle trees of the slices. */
  public MerkleTrees trees() {
    return trees;
  }

  /** Returns the hint totals. */
  public HintTotals hints() {
    return hints;
  }

  /** Returns the conflict journal. */
  public ConflictJournal conflicts() {
    return conflicts;
  }

  /** Returns the change feeds for watches. */
  public MergeFeeds feeds() {
    return feeds;
  }

  /** Returns the number of rows that arrived with the same stamp as a different stored row. */
  public long stampConflicts() {
    return stampConflicts.count();
  }

  /** Returns the failure that currently prevents writes, if any. */
  public Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }

  /** Writes the queued rows and stops. Later writes are rejected. */
  @Override
  public void close() {
    if (!queue.close()) {
      return;
    }
    turns.execute(this::end);
    turns.shutdown();
    try {
      var unused = turns.awaitTermination(CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private CompletionStage<Stored> enqueue(Task task) {
    Throwable cause = failure;
    CapstanException refusal = cause == null ? queue.offer(task) : refusal(cause);
    return refusal == null ? task.promise() : CompletableFuture.failedFuture(refusal);
  }

  private void turn() {
    carryOut(queue.take());
    queue.endTurn(failure == null, this::setAlarm);
  }

  /** Schedules a turn for the due time, even if nothing is queued by then. */
  private void setAlarm() {
    Long due = dueNanos;
    if (due == null) {
      return;
    }
    if (alarm != null && !alarm.isDone()) {
      if (alarmNanos == due) {
        return;
      }
      alarm.cancel(false);
    }
    alarmNanos = due;
    alarm = turns.schedule(queue::wake, due - ticker.nanos(), TimeUnit.NANOSECONDS);
  }

  /** Drains the queue and syncs, as the final turn. */
  private void end() {
    if (alarm != null) {
      alarm.cancel(false);
    }
    try {
      for (List<Task> batch = queue.take(); !batch.isEmpty(); batch = queue.take()) {
        carryOut(batch);
      }
      if (dueNanos != null && failure == null) {
        store.flush();
      }
    } catch (RuntimeException e) {
      LOG.error("The most recent rows may not have been synced to disk before shutdown", e);
    }
  }

  private void carryOut(List<Task> batch) {
    if (failure != null) {
      fail(batch, failure);
      recoverIfDue();
      return;
    }
    try {
      if (queue.takeRemoval()) {
        removeRowsOfDropped();
      }
      removeLeaving();
      flushIfAsked();
      readAhead.begin(batch);
      List<Stored> done = write(batch);
      sync(batch);
      unsynced.synced();
      replies.execute(() -> complete(batch, done));
      // LinkageError: a library was replaced while running
    } catch (RuntimeException | LinkageError e) {
      LOG.error("Rejecting writes to EVENTUAL keyspaces until the disk recovers", e);
      refuseUntilReopened(e);
      fail(batch, e);
    }
  }

  private void refuseUntilReopened(Throwable cause) {
    failure = cause;
    dueNanos = ticker.nanos() + RETRY_NANOS;
    trees.forget(slice -> true);
    failFlushes(cause);
    unsynced.failed(refusal(cause));
  }

  /** Writes a batch. A failed batch writes nothing, so reads of its keys are unblocked. */
  private List<Stored> write(List<Task> batch) {
    boolean written = false;
    unsynced.begin(batch);
    try {
      List<Stored> done =
          MergedBatch.write(store, isDropped, closedStamps, hints, conflicts, trees, feeds, batch);
      written = true;
      stampConflicts.note(done);
      return done;
    } finally {
      if (!written) {
        unsynced.synced();
      }
    }
  }

  private void flushIfAsked() {
    for (CompletableFuture<Void> each = queue.takeFlush(); each != null; each = queue.takeFlush()) {
      CompletableFuture<Void> flushed = each;
      try {
        store.flush();
      } catch (RuntimeException e) {
        replies.execute(() -> flushed.completeExceptionally(e));
        throw e;
      }
      replies.execute(() -> flushed.complete(null));
    }
  }

  private void failFlushes(Throwable cause) {
    for (CompletableFuture<Void> each = queue.takeFlush(); each != null; each = queue.takeFlush()) {
      CompletableFuture<Void> failed = each;
      replies.execute(() -> failed.completeExceptionally(cause));
    }
  }

  private void recoverIfDue() {
    if (dueNanos != null && dueNanos - ticker.nanos() > 0) {
      return;
    }
    try {
      store.reopen();
      trees.forget(slice -> true);
      hints.readAgain(store);
      conflicts.readAgain();
      store.flush();
      unsynced.synced(); // everything now in the store is synced
      failure = null;
      dueNanos = null;
      removeDropped(); // a removal may have been interrupted
      LOG.info("Accepting writes to EVENTUAL keyspaces again");
    } catch (StoreCorruptException e) {
      // Only startup records the loss and triggers a rebuild.
      failure =
          new StoreException(
              "rows were lost: restart this node to rebuild them from the other replicas", e);
      dueNanos = ticker.nanos() + Long.MAX_VALUE / 2;
      LOG.error("Writes to EVENTUAL keyspaces are rejected until this node restarts", failure);
    } catch (RuntimeException e) {
      LOG.debug("The disk has not recovered yet", e);
      failure = e;
      dueNanos = ticker.nanos() + RETRY_NANOS;
    }
  }

  /**
   * Deletes the rows of dropped keyspaces. Rows after an unreadable one stay on disk but are never
   * served.
   */
  private void removeRowsOfDropped() {
    try {
      trees.remove(
          slice -> isDropped.test(slice.keyspaceIncarnation()),
          () -> DroppedKeyspaces.remove(store, isDropped));
      conflicts.removeDropped(isDropped);
    } catch (StoreCorruptException e) {
      LOG.warn("Some rows of dropped keyspaces cannot be deleted because the store is corrupt", e);
    }
  }

  private void removeLeaving() {
    for (WriterQueue.Leaving each = queue.takeLeaving(); each != null; each = queue.takeLeaving()) {
      int slice = each.slice();
      CompletableFuture<Void> removed = each.removed();
      try {
        conflicts.removeSlice(slice);
        trees.remove(tree -> tree.slice() == slice, () -> SliceRows.remove(store, slice));
      } catch (RuntimeException e) {
        replies.execute(() -> removed.completeExceptionally(e));
        throw e;
      }
      replies.execute(() -> removed.complete(null));
    }
  }

  /**
   * Syncs once for the whole batch, if a task requires an immediate sync or a deferred sync is due.
   */
  private void sync(List<Task> batch) {
    long now = ticker.nanos();
    for (Task task : batch) {
      long due = now + task.syncWithin().toNanos();
      dueNanos = dueNanos == null ? due : Long.valueOf(Math.min(dueNanos, due));
    }
    if (dueNanos != null && dueNanos - now <= 0) {
      store.flush();
      dueNanos = null;
    }
  }

  private static void complete(List<Task> batch, List<Stored> done) {
    for (int i = 0; i < batch.size(); i++) {
      batch.get(i).promise().complete(done.get(i));
    }
  }

  private static CapstanException refusal(Throwable cause) {
    return CapstanException.of(
        Failure.REPLICA_FAILED, "the rows of this node cannot be written: " + cause);
  }

  private void fail(List<Task> batch, Throwable cause) {
    CapstanException refusal = refusal(cause);
    replies.execute(() -> batch.forEach(task -> task.promise().completeExceptionally(refusal)));
  }
}
