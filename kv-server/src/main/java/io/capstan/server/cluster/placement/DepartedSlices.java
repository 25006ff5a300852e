package io.capstan.server.cluster.placement;

import static io.capstan.server.cluster.placement.MoveQuorums.eventual;

import io.capstan.runtime.Ticker;
import io.capstan.server.core.quorum.Quorums;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.eventual.replica.SliceRows;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import java.util.List;
import java.util.concurrent.ExecutionException;

/** The deletion of the rows of slices that have moved away from this node. Not thread-safe. */
public final class DepartedSlices {
  private final String self;
  private final MembershipView view;
  private final SliceMerger merger;
  private final SliceRows rows;
  private final ReplicaWriter writer;
  private final PeerTimeout timeout;
  private final Ticker ticker;

  /** The epoch up to which all rows of slices that this node does not hold have been deleted. */
  private long cleanedEpoch;

  /** The epoch being cleaned up, and when its cleanup started. */
  private long cleanupEpoch;

  private long cleanupStartNanos;

  public DepartedSlices(
      String self,
      MembershipView view,
      SliceMerger merger,
      SliceRows rows,
      ReplicaWriter writer,
      PeerTimeout timeout,
      Ticker ticker) {
    this.self = self;
    this.view = view;
    this.merger = merger;
    this.rows = rows;
    this.writer = writer;
    this.timeout = timeout;
    this.ticker = ticker;
  }

  /**
   * Deletes the rows of slices that this node does not hold. The check runs after every epoch, even
   * one that moves no slice: until this node learned of the epoch, it accepted rows of any slice
   * from callers that already knew it.
   */
  void removeAll(ClusterState state) throws InterruptedException, ExecutionException {
    if (cleanedEpoch >= state.epoch()) {
      return;
    }
    if (cleanupEpoch == cleanedEpoch || cleanupEpoch < state.slicesChanged()) {
      cleanupEpoch = state.epoch();
      cleanupStartNanos = ticker.nanos();
    }
    // Writes that were in flight when a slice moved away can arrive after its rows are deleted.
    boolean clean = ticker.nanos() - cleanupStartNanos > 2 * timeout.limit().toNanos();
    if (!clean && cleanedEpoch >= state.slicesChanged()) {
      return;
    }
    boolean removed = false;
    for (int slice = 0; slice < state.metadata().getSlicesCount(); slice++) {
      if (!state.holdersOfSlice(slice).include(self) && hasRows(state, slice)) {
        boolean gone = remove(state, slice);
        removed |= gone;
        clean &= gone;
      }
    }
    if (removed) {
      // Without a flush, a disk failure could resurrect the rows.
      timeout.awaitEnd(writer.flush());
    }
    if (clean) {
      cleanedEpoch = cleanupEpoch;
    }
  }

  /**
   * Deletes a slice's rows after merging them with a majority of its replicas. Returns false if the
   * deletion must be retried.
   */
  private boolean remove(ClusterState state, int slice)
      throws InterruptedException, ExecutionException {
    List<String> holders = state.holdersOfSlice(slice).read();
    boolean safe = merger.merge(state, slice, holders).size() >= Quorums.majority(holders.size());
    if (!safe || view.get().holdersOfSlice(slice).include(self)) {
      return false;
    }
    timeout.awaitEnd(writer.removeSlice(slice));
    return true;
  }

  private boolean hasRows(ClusterState state, int slice) {
    return eventual(state).stream()
        .anyMatch(keyspace ->
            merger.hasDeferred(keyspace.getIncarnation(), slice)
                || rows.hasRows(keyspace.getIncarnation(), slice));
  }
}
