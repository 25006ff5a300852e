package io.capstan.server.eventual.ingest;

import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import java.util.List;
import java.util.Set;

/**
 * The first phase of a rebuild or a slice move, which copies most rows. It proves nothing, so the
 * comparison with other replicas must follow. The defaults leave all work to that comparison.
 */
public interface BulkCopy {
  BulkCopy NONE = new BulkCopy() {};

  /** A slice, and the nodes from which it may be copied. */
  record Wanted(KeyspaceSlice slice, List<String> sources) {}

  /**
   * The outcome of one pass.
   *
   * @param postponed the slices that should await another pass instead of being compared
   * @param fresh the slices that had no rows before this pass copied them
   */
  record Result(Set<KeyspaceSlice> postponed, Set<KeyspaceSlice> fresh) {}

  /** Copies the slices that still await their rows. Blocks; one call may run at a time. */
  default Result copy(List<Wanted> slices) throws InterruptedException {
    return new Result(Set.of(), Set.of());
  }

  default boolean hasDeferred(KeyspaceSlice slice) {
    return false;
  }

  /** Ends a slice's wait for its rows, and merges its deferred writes. Precedes each comparison. */
  default void mergeDeferred(KeyspaceSlice slice)
      throws ReplicaLostException, InterruptedException {}

  /** Starts merging the deferred writes of slices that no longer await rows. Never blocks. */
  default void mergeAbandoned() {}
}
