package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.feed.ConflictJournal;
import io.capstan.server.eventual.feed.MergeFeeds;
import io.capstan.server.eventual.index.RowIndexes;
import io.capstan.server.eventual.merkle.MerkleTrees;
import io.capstan.server.eventual.merkle.StampTable;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.eventual.replica.MergedBatch.Source;
import io.capstan.server.eventual.replica.MergedBatch.Task;
import io.capstan.server.eventual.tracking.ChangeTrackers;
import io.capstan.server.scheduling.DiskStalls;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.StoreException;
import io.capstan.version.Version;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The writer of this node's rows and hints in EVENTUAL keyspaces. Slices are divided among {@link
 * WriterPartition}s, which write concurrently and share one {@link GroupCommit}. The tasks of one
 * key take effect in the order of their submission. After a disk failure, all writes are rejected
 * until {@link WriterHealth} has reopened the store. Thread-safe; callers never block.
 */
public final class ReplicaWriter implements AutoCloseable {
  private static final long CLOSE_TIMEOUT_MILLIS = 2000;
  private static final int GOLDEN_RATIO = 0x9E3779B9;

  private final ReplicaState state;
  private final WriterRuntime runtime;
  private final GroupCommit commit;
  private final BulkDeletes deletes;
  private final DiskReads diskReads;
  private final List<WriterPartition> partitions = new ArrayList<>();

  /**
   * Creates a writer.
   *
   * @param isDropped tests whether a keyspace incarnation is dropped; once true, it must stay true
   * @param closedStamps the watermarks below which rows are rejected
   * @param conflictsMax maps a keyspace incarnation to its journal's capacity: 0 if it has no
   *     journal, negative if currently unknown
   * @param stamps an empty table
   * @param replies runs the callbacks that may be slow. Those of a stored row must not block
   * @param readers prefetches rows that are about to be replaced
   * @param stalls the monitor to which writes and syncs are reported
   * @param queuedBytesMax the maximum heap of unfinished tasks, beyond which writes are rejected
   */
  public ReplicaWriter(
      WriterThreads threads,
      RowStore store,
      Ticker ticker,
      IntPredicate isDropped,
      ClosedStamps closedStamps,
      IntUnaryOperator conflictsMax,
      StampTable stamps,
      Executor replies,
      Executor readers,
      DiskStalls stalls,
      long queuedBytesMax) {
    ConflictJournal conflicts = new ConflictJournal(store, conflictsMax);
    state = ReplicaState.load(store, isDropped, closedStamps, conflicts, stamps, ticker, replies);
    WriterLock lock = new WriterLock(threads.pool());
    WriterHealth health =
        new WriterHealth(state, lock, threads.pool(), this::failUnsynced, this::removeDropped);
    runtime =
        new WriterRuntime(
            threads.pool(), replies, lock, new WriterBudget(queuedBytesMax), health, stalls);
    commit = new GroupCommit(state, runtime, ticker, this::isWriting);
    diskReads = new DiskReads(replies);
    deletes = new BulkDeletes(state, runtime);
    ReadAhead readAhead = new ReadAhead(store, state::summaryFor, ticker, readers);
    for (int i = 0; i < threads.partitions(); i++) {
      partitions.add(new WriterPartition(state, runtime, commit, readAhead));
    }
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
    return enqueue(key, row, null, source, syncWithin);
  }

  /**
   * Removes a row if it still has the given version. The sync follows within {@code syncWithin}.
   */
  public CompletionStage<Stored> remove(byte[] key, Version version, Duration syncWithin) {
    return enqueue(key, null, hasVersion(version), Source.WRITE, syncWithin);
  }

  /** Works like {@link #remove} for a row that was deleted or expired before the cutoff. */
  CompletionStage<Stored> purge(byte[] key, long cutoffMillis, Duration syncWithin) {
    Predicate<Row> isDue = row -> LastWriteWins.removableFromMillis(row) < cutoffMillis;
    return enqueue(key, null, isDue, Source.PURGE, syncWithin);
  }

  private static Predicate<Row> hasVersion(Version version) {
    return row -> row.version().equals(version);
  }

  /** Replaces a row if it still has the given version. Syncs like {@link #store}. */
  public CompletionStage<Stored> replace(
      byte[] key, Version version, Row row, Duration syncWithin) {
    return enqueue(key, row, hasVersion(version), Source.WRITE, syncWithin);
  }

  /** Removes all hints with the given key prefix, even if they are unreadable. */
  public CompletionStage<Stored> removeHints(byte[] prefix, Duration syncWithin) {
    return enqueue(prefix, null, null, Source.WRITE, syncWithin);
  }

  /**
   * Schedules the deletion of dropped keyspaces' rows and the trimming of conflict journals. Call
   * this after a keyspace is dropped or altered.
   */
  public void removeDropped() {
    deletes.removeDropped();
  }

  /** Removes the rows of a slice from all keyspaces. */
  public CompletionStage<Void> removeSlice(int slice) {
    return deletes.removeSlice(slice);
  }

  /**
   * Runs a task while no row of the slice is written or removed, and no dropped keyspace is
   * deleted. The task may write to the store. It delays client writes, so it must be short, and
   * must not wait for this writer. The stage fails if the task throws or the disk has failed.
   */
  public CompletionStage<Void> exclusively(int slice, Runnable task) {
    return partitionOf(slice).exclusively(task);
  }

  /**
   * Syncs all rows written before this call. Rows written afterward, including those still queued,
   * are checked against the current {@link ClosedStamps}.
   */
  public CompletionStage<Void> flush() {
    Throwable cause = runtime.health().failure();
    if (cause != null) {
      return CompletableFuture.failedFuture(WriterHealth.refusal(cause));
    }
    return CompletableFuture.allOf(
        partitions.stream().map(each -> each.queue().flush()).toArray(CompletableFuture<?>[]::new));
  }

  /**
   * Removes the store's corrupt blocks. Writes are rejected in the meantime, as after a disk
   * failure.
   *
   * @param recordLoss receives the ranges that will lose entries, and may throw to prevent that
   */
  public CompletionStage<Void> salvage(Consumer<List<KeyRange>> recordLoss) {
    return runtime.exclusively(() -> {
      runtime.health().suspend(new StoreException("a corrupt file is being repaired", null));
      state.salvage(recordLoss);
    });
  }

  /** Discards the Merkle trees of the slices that have keys in the ranges. */
  public void forgetTrees(List<KeyRange> ranges) {
    state.forgetTrees(ranges);
  }

  public long queuedBytesMax() {
    return runtime.budget().bytesMax();
  }

  public DiskReads diskReads() {
    return diskReads;
  }

  public DiskStalls stalls() {
    return runtime.stalls();
  }

  UnsyncedRows unsynced() {
    return state.unsynced();
  }

  public MerkleTrees trees() {
    return state.trees();
  }

  public RowIndexes indexes() {
    return state.indexes();
  }

  public HintTotals hints() {
    return state.hints();
  }

  public ConflictJournal conflicts() {
    return state.conflicts();
  }

  public ChangeTrackers trackers() {
    return state.trackers();
  }

  public MergeFeeds feeds() {
    return state.feeds();
  }

  /** Returns the number of rows that arrived with the same stamp as a different stored row. */
  public long stampConflicts() {
    return state.stampConflicts().count();
  }

  /** Returns the failure that currently prevents writes, if any. */
  public Optional<Throwable> failure() {
    return Optional.ofNullable(runtime.health().failure());
  }

  /** Returns how often the store was reopened. No {@link #flush} covers rows from before that. */
  public long reopenings() {
    return runtime.health().reopenings();
  }

  /** Writes the queued rows and stops. Later writes are rejected. */
  @Override
  public void close() {
    partitions.forEach(partition -> partition.queue().close());
    if (!runtime.lock().close(this::drain)) {
      return;
    }
    try {
      var unused = runtime.threads().awaitTermination(CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void drain() {
    try {
      partitions.forEach(WriterPartition::drain);
      commit.close();
    } finally {
      runtime.threads().shutdown();
    }
  }

  /** Queues a task by its key's slice. That is 0 for all hints, so their totals have one writer. */
  private CompletionStage<Stored> enqueue(
      byte[] key,
      @Nullable Row row,
      @Nullable Predicate<Row> removes,
      Source source,
      Duration syncWithin) {
    Task task =
        new Task(new DiskKey(key), row, removes, source, syncWithin, new CompletableFuture<>());
    Throwable cause = runtime.health().failure();
    CapstanException refusal =
        cause == null
            ? partitionOf(RowKey.shardOf(task.key())).queue().offer(task)
            : WriterHealth.refusal(cause);
    return refusal == null ? task.promise() : CompletableFuture.failedFuture(refusal);
  }

  /** Hashes the number, because a node's slices can all have the same remainder. */
  private WriterPartition partitionOf(int slice) {
    long fraction = Integer.toUnsignedLong(slice * GOLDEN_RATIO);
    return partitions.get((int) ((fraction * partitions.size()) >>> Integer.SIZE));
  }

  private boolean isWriting() {
    return partitions.stream().anyMatch(partition -> partition.queue().isActive());
  }

  private void failUnsynced(Throwable cause) {
    commit.failPending(cause);
  }
}
