package io.capstan.server.eventual.replica;

import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.feed.ConflictJournal;
import io.capstan.server.eventual.feed.MergeFeeds;
import io.capstan.server.eventual.index.RowIndexes;
import io.capstan.server.eventual.merkle.MerkleTrees;
import io.capstan.server.storage.RowStore;
import java.util.concurrent.Executor;
import java.util.function.IntPredicate;

/**
 * The store of EVENTUAL rows, the rules that admit a row, and the structures that change with the
 * rows. All partitions of a {@link ReplicaWriter} share them.
 *
 * @param isDropped tests whether a keyspace incarnation is dropped
 */
record ReplicaState(
    RowStore store,
    IntPredicate isDropped,
    ClosedStamps closed,
    HintTotals hints,
    RowIndexes indexes,
    ConflictJournal conflicts,
    MerkleTrees trees,
    MergeFeeds feeds,
    UnsyncedRows unsynced,
    StampConflicts stampConflicts) {

  static ReplicaState load(
      RowStore store,
      IntPredicate isDropped,
      ClosedStamps closed,
      ConflictJournal conflicts,
      Ticker ticker,
      Executor replies) {
    return new ReplicaState(
        store,
        isDropped,
        closed,
        HintTotals.of(store),
        new RowIndexes(store),
        conflicts,
        new MerkleTrees(store, ticker),
        new MergeFeeds(ticker, replies),
        new UnsyncedRows(),
        new StampConflicts());
  }

  /** Reopens the store, which may lose unsynced rows, and reloads all that is derived from them. */
  void reopen() {
    store.reopen();
    trees.forget(slice -> true);
    hints.readAgain(store);
    conflicts.readAgain();
    store.flush();
    unsynced.clear();
  }
}
