package io.capstan.server.eventual.slice;

import io.capstan.protocol.Feature;
import io.capstan.server.eventual.ingest.Arrivals;
import io.capstan.server.eventual.ingest.SliceSource.Purpose;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.SliceHolders;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The slices that this node awaits, and those that it can supply, by its view of the cluster. */
public record SliceArrivals(String self, MembershipView view, Completeness completeness)
    implements Arrivals {
  /** The ids of rebuilds are around this value, far above the epochs that identify moves. */
  private static final long REBUILDS = 1L << 62;

  @Override
  public long id(int slice) {
    ClusterState state = view.get();
    if (!state.formed()) {
      return -1;
    }
    if (!state.supports(Feature.SLICE_INGESTION)) {
      return NONE;
    }
    SliceHolders holders = state.holdersOfSlice(slice);
    if (!holders.include(self)) {
      return -1;
    }
    if (holders.awaitRowsAt(self)) {
      return 1 + holders.placed().getChangedEpoch();
    }
    Optional<Completeness.Loss> loss = completeness.loss();
    return loss.isPresent() ? REBUILDS + loss.get().id().hashCode() : NONE;
  }

  @Override
  public boolean isDropped(int keyspaceIncarnation) {
    return view.get().isDropped(keyspaceIncarnation);
  }

  @Override
  public long purgedMillis(KeyspaceSlice slice) {
    return view.get().purgedMillis(slice.keyspaceIncarnation(), slice.slice());
  }

  @Override
  public Duration syncWithin(int keyspaceIncarnation) {
    return Duration.ofMillis(
        view.get().eventual(keyspaceIncarnation).getOptions().getSyncIntervalMillis());
  }

  /**
   * Returns the slices that this node has in full and the receiver needs.
   *
   * @throws IOException if this node cannot be a source now
   */
  public List<KeyspaceSlice> exportable(String receiver, Purpose purpose) throws IOException {
    ClusterState state = view.get();
    if (!state.formed() || completeness.loss().isPresent()) {
      throw new IOException("it is starting, or has lost rows");
    }
    return new EventualSlices(self, view)
        .shared(receiver).stream()
            .filter(each -> {
              SliceHolders holders = state.holdersOfSlice(each.slice());
              return !holders.awaitRowsAt(self)
                  && (purpose == Purpose.REBUILD || holders.awaitRowsAt(receiver));
            })
            .toList();
  }
}
