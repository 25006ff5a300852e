package io.capstan.server.eventual.replica;

import io.capstan.runtime.Ticker;
import io.capstan.server.node.scheduling.DiskStalls;
import io.capstan.server.storage.RowStore;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.IntPredicate;

/** Creates writers without a conflict journal or prefetching. */
public final class TestWriters {
  private TestWriters() {}

  /** Starts a writer without tombstone GC. */
  public static ReplicaWriter start(
      RowStore store,
      Ticker ticker,
      IntPredicate isDropped,
      Executor replies,
      long queuedBytesMax) {
    return on(
        ReplicaWriter.thread(),
        store,
        ticker,
        isDropped,
        ClosedStamps.none(),
        replies,
        queuedBytesMax);
  }

  /** Creates a writer on the given executor. */
  public static ReplicaWriter on(
      ScheduledExecutorService turns,
      RowStore store,
      Ticker ticker,
      IntPredicate isDropped,
      ClosedStamps closedStamps,
      Executor replies,
      long queuedBytesMax) {
    return new ReplicaWriter(
        turns,
        store,
        ticker,
        isDropped,
        closedStamps,
        keyspace -> 0,
        replies,
        Runnable::run,
        new DiskStalls(),
        queuedBytesMax);
  }
}
