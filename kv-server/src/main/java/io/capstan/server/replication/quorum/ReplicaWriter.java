package io.capstan.server.replication.quorum;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.replication.quorum.MergedBatch.Source;
import io.capstan.server.replication.quorum.MergedBatch.Task;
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
 * The one writer of this node's rows in EVENTUAL keyspaces: in each turn it takes what has queued
 * up, merges each row with the one that is there, writes all in one batch and brings them to the
 * disk with one sync. That there is one turn at a time is what makes read, merge and write one
 * step, and what keeps rows of a dropped keyspace from being written behind their removal.
 *
 * <p>After a failed write or sync every store is refused until the disk is well again: once a
 * second the files are opened anew, so that what is written next rests on what is on the disk.
 *
 * <p>Thread safety: safe for use by several threads. Callers never block.
 */
public final class ReplicaWriter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaWriter.class);
  private static final long CLOSE_PATIENCE_MILLIS = 2000;
  private static final long RETRY_NANOS = 1_000_000_000;

  private final RowStore store;
  private final Ticker ticker;
  private final IntPredicate isDropped;
  private final Executor replies;
  private final ClosedStamps closedStamps;
  private final HintTotals hints;
  private final SliceTrees trees;
  private final UnsyncedRows unsynced;
  private final ReadAhead readAhead;
  private final ConflictJournal conflicts;
  private final MergeFeeds feeds;
  private final ScheduledExecutorService turns;
  private final WriterQueue queue;
  private final StampConflicts stampConflicts = new StampConflicts();

  // Confined to the turns. When to sync next, or while the disk fails to look whether it is well
  // again; null: nothing is due.
  private @Nullable Long dueNanos;
  // The turn at that time.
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
    this.trees = new SliceTrees(store, ticker);
    this.unsynced = new UnsyncedRows(replies);
    this.readAhead = new ReadAhead(store, ticker, readers);
    this.conflicts = new ConflictJournal(store, conflictsMax);
    this.feeds = new MergeFeeds(ticker, replies);
    this.turns = turns;
    this.queue = new WriterQueue(turns, this::turn, queuedBytesMax);
  }

  /**
   * A writer with a thread of its own, of rows that are never purged.
   *
   * @param isDropped of a keyspace's incarnation, now; once dropped it stays so
   * @param replies completes what callers wait for
   * @param queuedBytesMax of rows that wait to be written, beyond which stores are refused
   */
  public static ReplicaWriter start(
      RowStore store,
      Ticker ticker,
      IntPredicate isDropped,
      Executor replies,
      long queuedBytesMax) {
    return on(thread(), store, ticker, isDropped, ClosedStamps.none(), replies, queuedBytesMax);
  }

  /** A thread for one writer. */
  public static ScheduledExecutorService thread() {
    ScheduledThreadPoolExecutor thread =
        new ScheduledThreadPoolExecutor(1, Threads.daemon("capstan-replica-writer"));
    thread.setRemoveOnCancelPolicy(true);
    return thread;
  }

  /** Threads that read for one writer. */
  public static ExecutorService readers() {
    return Threads.fixed("capstan-fetch", ReadAhead.THREADS);
  }

  /**
   * As {@link #start}, on a given thread.
   *
   * @param closedStamps up to which times rows are not taken any more
   * @param turns has one thread, which may be blocked and ends with the writer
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
   * The same, with a journal of conflicts.
   *
   * @param conflictsMax how many it keeps of a keyspace, by incarnation; 0: none; below 0: that is
   *     not known now
   * @param readers read rows that are about to be replaced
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
   * Stores a row unless a later one is there. The stage fails with KEYSPACE_GONE when its keyspace
   * was dropped before the row is written.
   *
   * @param key on disk
   * @param syncWithin zero: the stage completes once the row is on the disk; otherwise at once, and
   *     the disk follows within this time
   */
  CompletionStage<Stored> store(byte[] key, Row row, Duration syncWithin) {
    return store(key, row, Source.WRITE, syncWithin);
  }

  /** As {@link #store}, for rows that come from elsewhere. */
  CompletionStage<Stored> store(byte[] key, Row row, Source source, Duration syncWithin) {
    return enqueue(new Task(key, row, null, source, syncWithin, new CompletableFuture<>()));
  }

  /** Removes a row if it still has this version, without waiting for the disk. */
  CompletionStage<Stored> remove(byte[] key, Version version, Duration syncWithin) {
    return enqueue(
        new Task(key, null, version, Source.WRITE, syncWithin, new CompletableFuture<>()));
  }

  /** Removes all hints whose keys begin with this one, whether or not they can be read. */
  CompletionStage<Stored> removeHints(byte[] prefix, Duration syncWithin) {
    return enqueue(
        new Task(prefix, null, null, Source.WRITE, syncWithin, new CompletableFuture<>()));
  }

  /**
   * Removes the rows of dropped keyspaces, and conflicts that are too many, soon: call it after a
   * keyspace was dropped or altered.
   */
  public void removeDropped() {
    queue.removeDropped();
  }

  /** Removes the rows of a slice, in all keyspaces. */
  public CompletionStage<Void> removeSlice(int slice) {
    return queue.remove(slice);
  }

  /**
   * Brings everything to the disk that was taken before this call. What is written later has seen
   * what {@link ClosedStamps} say now.
   */
  public CompletionStage<Void> flush() {
    Throwable cause = failure;
    return cause == null ? queue.flush() : CompletableFuture.failedFuture(refusal(cause));
  }

  /**
   * Has the store replaced by a copy of what can be read of it. Rows are refused meanwhile, as on a
   * disk that fails.
   *
   * @param noteLoss runs before the copy is used
   */
  CompletionStage<Void> salvage(Runnable noteLoss) {
    return CompletableFuture.runAsync(
        () -> {
          refuseUntilReopened(new StoreException("a damaged file is being repaired", null));
          try {
            store.salvage(
                copy -> {
                  HintStore.countAnew(copy);
                  noteLoss.run();
                });
          } finally {
            queue.wake();
          }
        },
        turns);
  }

  /** The rows that are not on the disk yet. */
  UnsyncedRows unsynced() {
    return unsynced;
  }

  /** The hash trees of the slices. */
  SliceTrees trees() {
    return trees;
  }

  /** What is kept for other nodes. */
  HintTotals hints() {
    return hints;
  }

  /** The writes that have lost against others here. */
  public ConflictJournal conflicts() {
    return conflicts;
  }

  /** What watches read. */
  public MergeFeeds feeds() {
    return feeds;
  }

  /** How often a row arrived whose stamp a different row had already. */
  public long stampConflicts() {
    return stampConflicts.count();
  }

  /** Why nothing can be stored now; empty: it can. */
  public Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }

  /** Writes what has queued up, then stops; what comes later is refused. */
  @Override
  public void close() {
    if (!queue.close()) {
      return;
    }
    turns.execute(this::end);
    turns.shutdown();
    try {
      var unused = turns.awaitTermination(CLOSE_PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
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

  /** Has a turn begin when something is due, even if nothing has queued up by then. */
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

  /** The last turn. */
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
      LOG.error("The last rows of this node may not be on its disk", e);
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
    } catch (RuntimeException | LinkageError e) { // of a library that was replaced meanwhile
      LOG.error("Rows of EVENTUAL keyspaces are refused until the disk is well again", e);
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

  /** A batch that fails has written nothing: what was there can still be shown. */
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
      unsynced.synced(); // what is there now
      failure = null;
      dueNanos = null;
      removeDropped(); // a removal may have been cut short
      LOG.info("Rows of EVENTUAL keyspaces are written again");
    } catch (StoreCorruptException e) {
      // Only a start notes what was lost, and has it merged from the others.
      failure =
          new StoreException("rows were lost: restart this node, it takes them from others", e);
      dueNanos = ticker.nanos() + Long.MAX_VALUE / 2;
      LOG.error("Rows of EVENTUAL keyspaces stay refused", failure);
    } catch (RuntimeException e) {
      LOG.debug("the disk is not well yet", e);
      failure = e;
      dueNanos = ticker.nanos() + RETRY_NANOS;
    }
  }

  /** Rows behind one that cannot be read stay on the disk; nobody is served them. */
  private void removeRowsOfDropped() {
    try {
      trees.remove(
          slice -> isDropped.test(slice.keyspaceIncarnation()),
          () -> DroppedKeyspaces.remove(store, isDropped));
      conflicts.removeDropped(isDropped);
    } catch (StoreCorruptException e) {
      LOG.warn("Some rows of dropped keyspaces stay on the disk, because it is damaged", e);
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

  /** One sync for all, when one of them wants it now or the last one is due. */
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
