package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.feed.ConflictJournal;
import io.capstan.server.eventual.feed.MergeFeeds;
import io.capstan.server.eventual.index.RowIndexes;
import io.capstan.server.eventual.merkle.MerkleTrees;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.eventual.replica.MergedBatch.Source;
import io.capstan.server.eventual.replica.MergedBatch.Task;
import io.capstan.server.node.scheduling.DiskStalls;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreCorruptException;
import io.capstan.server.storage.StoreException;
import io.capstan.version.Version;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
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
 * each row with the stored one, writes batches of bounded size and syncs once (group commit). Turns
 * run one at a time, which makes read-merge-write atomic and prevents writes to a dropped keyspace
 * after its rows are deleted.
 *
 * <p>After a failed write or sync, all writes are rejected until the disk recovers. The writer
 * tries to reopen the store once a second, so that later writes build on the state that is actually
 * on disk. Thread-safe; callers never block.
 */
public final class ReplicaWriter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaWriter.class);
  private static final long CLOSE_TIMEOUT_MILLIS = 2000;
  private static final long RETRY_NANOS = 1_000_000_000;

  /** A turn starts no batch after this time, or after half the last sync's duration if longer. */
  private static final long TURN_NANOS = 20_000_000;

  private final RowStore store;
  private final Ticker ticker;
  private final DiskStalls stalls;
  private final DiskStalls.Writer disk;
  private final IntPredicate isDropped;
  private final Executor replies;
  private final ClosedStamps closedStamps;
  private final HintTotals hints;
  private final RowIndexes indexes;
  private final MerkleTrees trees;
  private final UnsyncedRows unsynced;
  private final ReadAhead readAhead;
  private final ConflictJournal conflicts;
  private final MergeFeeds feeds;
  private final ScheduledExecutorService turns;
  private final WriterQueue queue;
  private final BulkDeletes deletes;
  // The time of the next sync or, after a failure, of the next recovery attempt.
  private final WriterDeadline deadline;
  private final StampConflicts stampConflicts = new StampConflicts();

  private volatile @Nullable Throwable failure;

  // Confined to the writer's thread.
  private long syncNanos;
  private boolean hasBacklog;

  /**
   * Creates a writer.
   *
   * @param turns a single-threaded executor that may be blocked and is shut down with the writer
   * @param isDropped tests whether a keyspace incarnation is dropped; once true, it must stay true
   * @param closedStamps the watermarks below which rows are rejected
   * @param conflictsMax maps a keyspace incarnation to its journal's capacity: 0 if it has no
   *     journal, negative if currently unknown
   * @param replies completes callers' futures
   * @param readers prefetches rows that are about to be replaced
   * @param stalls the monitor to which writes and syncs are reported
   * @param queuedBytesMax the maximum heap of unfinished tasks, beyond which writes are rejected
   */
  public ReplicaWriter(
      ScheduledExecutorService turns,
      RowStore store,
      Ticker ticker,
      IntPredicate isDropped,
      ClosedStamps closedStamps,
      IntUnaryOperator conflictsMax,
      Executor replies,
      Executor readers,
      DiskStalls stalls,
      long queuedBytesMax) {
    this.store = store;
    this.ticker = ticker;
    this.stalls = stalls;
    this.disk = stalls.writer();
    this.isDropped = isDropped;
    this.closedStamps = closedStamps;
    this.replies = replies;
    this.hints = HintTotals.of(store);
    this.indexes = new RowIndexes(store);
    this.trees = new MerkleTrees(store, ticker);
    this.unsynced = new UnsyncedRows(replies);
    this.readAhead = new ReadAhead(store, ticker, readers);
    this.conflicts = new ConflictJournal(store, conflictsMax);
    this.feeds = new MergeFeeds(ticker, replies);
    this.turns = turns;
    this.queue = new WriterQueue(turns, this::turn, queuedBytesMax);
    this.deletes = new BulkDeletes(store, isDropped, trees, indexes, conflicts, queue, replies);
    this.deadline = new WriterDeadline(ticker, turns, queue::wake);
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

  /** Replaces a row if it still has the given version. Syncs like {@link #store}. */
  public CompletionStage<Stored> replace(
      byte[] key, Version version, Row row, Duration syncWithin) {
    return enqueue(
        new Task(key, row, version, Source.WRITE, syncWithin, new CompletableFuture<>()));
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
   * Runs a task while no row of the slice is written or removed, and no dropped keyspace is
   * deleted. The task may write to the store. It delays client writes, so it must be short, and
   * must not wait for this writer. The stage fails if the task throws or the disk has failed.
   */
  public CompletionStage<Void> exclusively(int slice, Runnable task) {
    return CompletableFuture.runAsync(
            () -> {
              Throwable cause = failure;
              if (cause != null) {
                throw refusal(cause);
              }
              task.run();
            },
            turns)
        .whenCompleteAsync((done, failed) -> {}, replies);
  }

  /**
   * Syncs all rows written before this call. Rows written afterward, including those still queued,
   * are checked against the current {@link ClosedStamps}.
   */
  public CompletionStage<Void> flush() {
    Throwable cause = failure;
    return cause == null ? queue.flush() : CompletableFuture.failedFuture(refusal(cause));
  }

  /**
   * Replaces the store with a copy of its readable rows. Writes are rejected in the meantime, as
   * after a disk failure.
   *
   * @param recordLoss runs before the copy replaces the store
   */
  public CompletionStage<Void> salvage(Runnable recordLoss) {
    return CompletableFuture.runAsync(
        () -> {
          refuseUntilReopened(new StoreException("a corrupt file is being repaired", null));
          try {
            store.salvage(
                (copy, lost) -> {
                  HintTotals.invalidate(copy);
                  new RowIndexes(copy).discarding(lost, () -> {});
                  recordLoss.run();
                });
          } finally {
            queue.wake();
          }
        },
        turns);
  }

  public DiskStalls stalls() {
    return stalls;
  }

  UnsyncedRows unsynced() {
    return unsynced;
  }

  public MerkleTrees trees() {
    return trees;
  }

  public RowIndexes indexes() {
    return indexes;
  }

  public HintTotals hints() {
    return hints;
  }

  public ConflictJournal conflicts() {
    return conflicts;
  }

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
    process(queue.take());
    queue.endTurn(failure == null, deadline::schedule);
  }

  /** Drains the queue and syncs, as the final turn. */
  private void end() {
    deadline.cancel();
    try {
      for (List<Task> batch = queue.take(); !batch.isEmpty(); batch = queue.take()) {
        process(batch);
      }
      if (deadline.isSet() && failure == null) {
        store.flush();
      }
    } catch (RuntimeException e) {
      LOG.error("The most recent rows may not have been synced to disk before shutdown", e);
    }
  }

  private void process(List<Task> batch) {
    if (failure != null) {
      fail(batch, failure);
      recoverIfDue();
      return;
    }
    List<CompletableFuture<Void>> flushes = queue.takeFlushes();
    try {
      disk.begin();
      deletes.runQueued();
      if (!hasBacklog) {
        readAhead.begin(batch);
      }
      List<@Nullable Stored> done = write(batch);
      sync(batch, !flushes.isEmpty());
      disk.end();
      unsynced.synced();
      flushes.forEach(flush -> replies.execute(() -> flush.complete(null)));
      replies.execute(() -> complete(batch, done));
      putBackUnwritten(batch, done);
      // LinkageError: a library was replaced while running
    } catch (RuntimeException | LinkageError e) {
      disk.end();
      LOG.error("Rejecting writes to EVENTUAL keyspaces until the disk recovers", e);
      refuseUntilReopened(e);
      fail(batch, e);
      failFlushes(flushes, e);
    }
  }

  private void refuseUntilReopened(Throwable cause) {
    failure = cause;
    deadline.setAfter(RETRY_NANOS);
    trees.forget(slice -> true);
    failFlushes(queue.takeFlushes(), cause);
    unsynced.failed(refusal(cause));
  }

  private void putBackUnwritten(List<Task> batch, List<@Nullable Stored> done) {
    for (int i = batch.size() - 1; hasBacklog && i >= 0; i--) {
      if (done.get(i) == null) {
        queue.putBack(batch.get(i));
      }
    }
  }

  /**
   * Writes tasks, and returns their results, with null for those that are left to the next turn. If
   * a failure leaves nothing written, reads are unblocked.
   */
  private List<@Nullable Stored> write(List<Task> batch) {
    long endNanos = ticker.nanos() + Math.max(TURN_NANOS, syncNanos / 2);
    boolean written = false;
    unsynced.begin(batch);
    try {
      List<@Nullable Stored> results = new ArrayList<>(Collections.nCopies(batch.size(), null));
      do {
        disk.begin();
        hasBacklog =
            !MergedBatch.write(
                store,
                isDropped,
                closedStamps,
                hints,
                indexes,
                conflicts,
                trees,
                feeds,
                batch,
                results);
        written = true;
      } while (hasBacklog && ticker.nanos() - endNanos < 0);
      stampConflicts.note(results);
      return results;
    } finally {
      if (!written) {
        unsynced.synced();
      }
    }
  }

  private void failFlushes(List<CompletableFuture<Void>> flushes, Throwable cause) {
    flushes.forEach(flush -> replies.execute(() -> flush.completeExceptionally(cause)));
  }

  private void recoverIfDue() {
    if (deadline.isInFuture()) {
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
      deadline.clear();
      removeDropped(); // a removal may have been interrupted
      LOG.info("Accepting writes to EVENTUAL keyspaces again");
    } catch (StoreCorruptException e) {
      // Only startup records the loss and triggers a rebuild.
      failure =
          new StoreException(
              "rows were lost: restart this node to rebuild them from the other replicas", e);
      deadline.setAfter(Long.MAX_VALUE / 2);
      LOG.error("Writes to EVENTUAL keyspaces are rejected until this node restarts", failure);
    } catch (RuntimeException e) {
      LOG.debug("The disk has not recovered yet", e);
      failure = e;
      deadline.setAfter(RETRY_NANOS);
    }
  }

  /**
   * Syncs once for the whole batch, if a task requires an immediate sync or a deferred sync is due.
   */
  private void sync(List<Task> batch, boolean forced) {
    long now = ticker.nanos();
    for (Task task : batch) {
      deadline.setAtMost(now + task.syncWithin().toNanos());
    }
    if (forced || deadline.hasPassed(now)) {
      disk.begin();
      store.flush();
      syncNanos = ticker.nanos() - now;
      deadline.clear();
    }
  }

  private static void complete(List<Task> batch, List<@Nullable Stored> done) {
    for (int i = 0; i < batch.size(); i++) {
      Stored result = done.get(i);
      if (result != null) {
        batch.get(i).promise().complete(result);
      }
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
