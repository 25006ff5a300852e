package io.capstan.server.eventual.replica;

import io.capstan.runtime.Futures;
import io.capstan.server.eventual.merkle.MerkleTrees;
import io.capstan.server.scheduling.DiskStalls;
import io.capstan.server.storage.StoreCorruptException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The deletion of whole keyspaces and slices from the store, the indexes, the Merkle trees and the
 * conflict journal. Deletions hold the writer's lock exclusively, so a batch that was admitted
 * before its keyspace was dropped cannot follow them. Thread-safe.
 */
final class BulkDeletes {
  private static final Logger LOG = LoggerFactory.getLogger(BulkDeletes.class);

  private final ReplicaState state;
  private final WriterRuntime runtime;
  private final DiskStalls.Writer disk;
  private final AtomicBoolean isRemovalQueued = new AtomicBoolean();

  BulkDeletes(ReplicaState state, WriterRuntime runtime) {
    this.state = state;
    this.runtime = runtime;
    this.disk = runtime.stalls().writer();
  }

  /** Schedules the deletion of dropped keyspaces. After a failure, the recovery repeats it. */
  void removeDropped() {
    if (isRemovalQueued.compareAndSet(false, true)) {
      Futures.ignoreFailure(
          runtime.exclusively(() -> {
            isRemovalQueued.set(false);
            write(this::removeRowsOfDropped);
          }));
    }
  }

  CompletionStage<Void> removeSlice(int slice) {
    return runtime.exclusively(() -> write(() -> removeRowsOf(slice)));
  }

  private void write(Runnable deletion) {
    runtime.requireHealthy();
    disk.begin();
    try {
      deletion.run();
    } catch (RuntimeException | LinkageError e) {
      runtime.health().failed(e);
      throw e;
    } finally {
      disk.end();
    }
  }

  /** Deletes dropped keyspaces' rows. Those after an unreadable row remain but are never served. */
  private void removeRowsOfDropped() {
    IntPredicate isDropped = state.isDropped();
    MerkleTrees trees = state.trees();
    try {
      trees.remove(
          slice -> isDropped.test(slice.keyspaceIncarnation()),
          () -> DroppedKeyspaces.remove(state.store(), state.indexes(), isDropped));
      state.conflicts().removeDropped(isDropped);
    } catch (StoreCorruptException e) {
      LOG.warn("Some rows of dropped keyspaces cannot be deleted because the store is corrupt", e);
    }
  }

  private void removeRowsOf(int slice) {
    state.conflicts().removeSlice(slice);
    MerkleTrees trees = state.trees();
    trees.remove(
        tree -> tree.slice() == slice,
        () -> SliceRows.remove(state.store(), state.indexes(), slice));
  }
}
