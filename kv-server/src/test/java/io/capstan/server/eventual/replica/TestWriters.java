package io.capstan.server.eventual.replica;

import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.feed.ConflictJournal;
import io.capstan.server.eventual.merkle.BoundedStampTable;
import io.capstan.server.scheduling.DiskStalls;
import io.capstan.server.storage.RowStore;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.IntPredicate;

/** Creates writers without a conflict journal or prefetching. */
public final class TestWriters {
  private TestWriters() {}

  /** Returns a single thread, which a test can block to pause the writer. */
  public static ScheduledExecutorService thread() {
    return WriterThreads.newPool(1);
  }

  /** Merges and writes one batch on the calling thread. */
  static void writeBatch(RowStore store, ConflictJournal journal, List<MergedBatch.Task> tasks) {
    ReplicaState state =
        ReplicaState.load(
            store,
            keyspace -> false,
            ClosedStamps.none(),
            journal,
            new BoundedStampTable(),
            () -> 0,
            Runnable::run);
    MergedBatch.of(
            state,
            tasks,
            new ReadAhead(store, state::summaryFor, () -> 0, Runnable::run).fetch(tasks))
        .write();
  }

  /** Starts a writer without tombstone GC. */
  public static ReplicaWriter start(
      RowStore store,
      Ticker ticker,
      IntPredicate isDropped,
      Executor replies,
      long queuedBytesMax) {
    return on(
        WriterThreads.start(1).pool(),
        store,
        ticker,
        isDropped,
        ClosedStamps.none(),
        replies,
        queuedBytesMax);
  }

  /** Creates a writer on the given executor. */
  public static ReplicaWriter on(
      ScheduledExecutorService passes,
      RowStore store,
      Ticker ticker,
      IntPredicate isDropped,
      ClosedStamps closedStamps,
      Executor replies,
      long queuedBytesMax) {
    return new ReplicaWriter(
        new WriterThreads(passes, 1),
        store,
        ticker,
        isDropped,
        closedStamps,
        keyspace -> 0,
        new BoundedStampTable(),
        replies,
        Runnable::run,
        new DiskStalls(),
        queuedBytesMax);
  }
}
