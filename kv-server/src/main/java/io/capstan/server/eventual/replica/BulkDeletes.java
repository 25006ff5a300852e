package io.capstan.server.eventual.replica;

import io.capstan.server.eventual.feed.ConflictJournal;
import io.capstan.server.eventual.index.RowIndexes;
import io.capstan.server.eventual.merkle.MerkleTrees;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreCorruptException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The deletion of whole keyspaces and slices from the store, the Merkle trees and the conflict
 * journal. Confined to the thread of the {@link ReplicaWriter}.
 */
final class BulkDeletes {
  private static final Logger LOG = LoggerFactory.getLogger(BulkDeletes.class);

  private final RowStore store;
  private final IntPredicate isDropped;
  private final MerkleTrees trees;
  private final RowIndexes indexes;
  private final ConflictJournal conflicts;
  private final WriterQueue queue;
  private final Executor replies;

  BulkDeletes(
      RowStore store,
      IntPredicate isDropped,
      MerkleTrees trees,
      RowIndexes indexes,
      ConflictJournal conflicts,
      WriterQueue queue,
      Executor replies) {
    this.store = store;
    this.isDropped = isDropped;
    this.trees = trees;
    this.indexes = indexes;
    this.conflicts = conflicts;
    this.queue = queue;
    this.replies = replies;
  }

  /** Runs the queued deletions. Exceptions from the store propagate to the writer. */
  void runQueued() {
    if (queue.takeRemoval()) {
      removeRowsOfDropped();
    }
    removeLeaving();
  }

  /** Deletes dropped keyspaces' rows. Those after an unreadable row remain but are never served. */
  private void removeRowsOfDropped() {
    try {
      trees.remove(
          slice -> isDropped.test(slice.keyspaceIncarnation()),
          () -> DroppedKeyspaces.remove(store, indexes, isDropped));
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
        trees.remove(tree -> tree.slice() == slice, () -> SliceRows.remove(store, indexes, slice));
      } catch (RuntimeException e) {
        replies.execute(() -> removed.completeExceptionally(e));
        throw e;
      }
      replies.execute(() -> removed.complete(null));
    }
  }
}
