package io.capstan.server.eventual.replica;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.ExpiryMark;
import io.capstan.server.eventual.feed.ConflictJournal;
import io.capstan.server.eventual.feed.MergeFeeds;
import io.capstan.server.eventual.index.RowIndexes;
import io.capstan.server.eventual.merkle.MerkleTrees;
import io.capstan.server.eventual.merkle.RowSummary;
import io.capstan.server.eventual.merkle.StampTable;
import io.capstan.server.eventual.replica.MergedBatch.Source;
import io.capstan.server.eventual.replica.MergedBatch.Task;
import io.capstan.server.eventual.tracking.ChangeTrackers;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.ShardKeys;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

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
    ChangeTrackers trackers,
    UnsyncedRows unsynced,
    StampConflicts stampConflicts) {

  static ReplicaState load(
      RowStore store,
      IntPredicate isDropped,
      ClosedStamps closed,
      ConflictJournal conflicts,
      StampTable stamps,
      Ticker ticker,
      Executor replies) {
    return new ReplicaState(
        store,
        isDropped,
        closed,
        HintTotals.of(store),
        new RowIndexes(store),
        conflicts,
        new MerkleTrees(store, ticker, stamps),
        new MergeFeeds(ticker, replies),
        new ChangeTrackers(),
        new UnsyncedRows(),
        new StampConflicts());
  }

  /** Returns the summary of the row that a task replaces, or null if the task must read the row. */
  @Nullable RowSummary summaryFor(Task task) {
    RowSummary summary = RowKey.Kind.ROW.isKindOf(task.key()) ? trees.summary(task.key()) : null;
    return summary != null && suffices(summary, task) ? summary : null;
  }

  /**
   * Returns true if a task certainly replaces or removes the summarized row. Repairs read the row.
   * So do expiry marks and keyspaces with a conflict journal, whose readers need its stamp.
   */
  boolean suffices(RowSummary summary, Task task) {
    Row row = task.row();
    Predicate<Row> removes = task.removes();
    if (removes != null) {
      return task.source() == Source.PURGE && removes.test(summary.header());
    }
    return task.source() == Source.WRITE
        && row != null
        && !row.isCrdt()
        && !ExpiryMark.is(row)
        && summary.precedes(row)
        && !conflicts.isOn(RowKey.parse(task.key()).keyspaceIncarnation());
  }

  /** Removes corrupt blocks, and invalidates only what is derived from their ranges. */
  void salvage(Consumer<List<KeyRange>> recordLoss) {
    store.salvage((copy, lost) -> {
      if (KeyRange.of(RowKey.Kind.HINT).overlapsAny(lost)
          || KeyRange.of(RowKey.Kind.HINT_TOTAL).overlapsAny(lost)) {
        HintTotals.invalidate(copy);
      }
      new RowIndexes(copy).discarding(lost, () -> {});
      forgetTrees(lost);
      recordLoss.accept(lost);
    });
  }

  void forgetTrees(List<KeyRange> ranges) {
    trees.forget(slice ->
        KeyRange.of(new ShardKeys(slice.slice()).row(slice.keyspaceIncarnation(), ByteString.EMPTY))
            .overlapsAny(ranges));
  }

  /** Reopens the store, which may lose unsynced rows, and reloads all that is derived from them. */
  void reopen(boolean wasSynced) {
    store.reopen();
    trackers.markAll(); // A failed batch may have survived, and a salvage ends here too.
    trees.forget(slice -> !wasSynced);
    hints.readAgain(store);
    conflicts.readAgain();
    indexes.formerStamps().readAgain();
    store.flush();
    unsynced.clear();
  }
}
