package io.capstan.server.metadata;

import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.Purge;
import io.capstan.log.v1.PurgeDeleted;
import io.capstan.server.core.quorum.PurgeHorizon;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Slice;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The metadata transition that advances the tombstone GC cutoff of EVENTUAL keyspaces
 * (tombstones.md Q4). Pure, like {@link MetadataTransition}.
 */
final class PurgeTransition {
  private PurgeTransition() {}

  static MetadataResult decide(ClusterMetadata state, PurgeDeleted command) {
    if (!command.getAbandon() && hasMoved(state, command)) {
      return MetadataTransition.refused(
          state, Failure.EPOCH_STALE, "slice replicas have changed since the round began");
    }
    ClusterMetadata after = state;
    for (int keyspace : command.getKeyspaceIncarnationsList()) {
      after = decide(after, keyspace, List.of(), command);
    }
    for (PurgeDeleted.KeyspaceSlices each : command.getPartialList()) {
      after = decide(after, each.getKeyspaceIncarnation(), each.getSlicesList(), command);
    }
    return MetadataTransition.done(
        after.equals(state)
            ? state
            : MetadataTransition.nextEpoch(state)
                .clearPurges()
                .addAllPurges(after.getPurgesList())
                .build());
  }

  /**
   * Applies a decision. A cutoff never decreases, and an abandoned round stays abandoned.
   *
   * @param slices the slices that the round covers, or none for all
   */
  private static ClusterMetadata decide(
      ClusterMetadata state, int keyspace, List<Integer> slices, PurgeDeleted command) {
    Optional<Keyspace> found =
        state.getKeyspacesList().stream().filter(each -> isEventual(each, keyspace)).findAny();
    if (found.isEmpty()) {
      return state;
    }
    int index = indexOf(state, keyspace);
    Purge before = index < 0 ? Purge.getDefaultInstance() : state.getPurges(index);
    // A restore or conversion that began during the round may add rows from before the cutoff.
    boolean abandon = command.getAbandon() || KeyspaceHolds.holdsTombstones(found.get());
    long decidedMillis =
        abandon
            ? before.getAbandonedMillis()
            : Math.max(before.getAbandonedMillis(), before.getThroughMillis());
    if (command.getThroughMillis() <= decidedMillis) {
      return state;
    }
    Purge.Builder after = before.toBuilder().setKeyspaceIncarnation(keyspace);
    if (abandon || !slices.isEmpty()) {
      // A partial decision abandons the round for the other slices, so that nodes reopen them.
      after.setAbandonedMillis(command.getThroughMillis());
    }
    if (!abandon) {
      PurgeHorizon decided = PurgeHorizon.of(command.getThroughMillis(), slices);
      setHorizon(after, horizon(before).max(decided), state.getSlicesCount());
    }
    ClusterMetadata.Builder next = state.toBuilder();
    return (index < 0 ? next.addPurges(after) : next.setPurges(index, after)).build();
  }

  private static boolean isEventual(Keyspace keyspace, int incarnation) {
    return keyspace.getIncarnation() == incarnation && keyspace.getMode() == Mode.MODE_EVENTUAL;
  }

  /** Returns the latest cutoff of any slice of a keyspace, or 0 if it has none. */
  static long latestCutoffMillis(ClusterMetadata state, int keyspace) {
    int index = indexOf(state, keyspace);
    return index < 0 ? 0 : horizon(state.getPurges(index)).latestMillis();
  }

  static PurgeHorizon horizon(Purge purge) {
    return purge.getAheadList().stream()
        .map(each -> PurgeHorizon.of(each.getThroughMillis(), each.getSlicesList()))
        .reduce(PurgeHorizon.ofAll(purge.getThroughMillis()), PurgeHorizon::max);
  }

  /** Stores the earliest cutoff for the whole keyspace, and lists only the slices ahead of it. */
  private static void setHorizon(Purge.Builder purge, PurgeHorizon horizon, int slices) {
    long allMillis =
        IntStream.range(0, slices).mapToLong(horizon::millis).min().orElse(horizon.allMillis());
    purge.setThroughMillis(allMillis).clearAhead();
    new PurgeHorizon(allMillis, horizon.ahead())
        .aheadByMillis()
        .forEach((millis, ahead) ->
            purge.addAheadBuilder().setThroughMillis(millis).addAllSlices(ahead));
  }

  /** Returns true if a slice that the round covers is moving or has moved since the round began. */
  private static boolean hasMoved(ClusterMetadata state, PurgeDeleted command) {
    if (command.getKeyspaceIncarnationsCount() > 0 || command.getPartialCount() == 0) {
      return command.getSlicesChanged() != slicesChanged(state)
          || state.getSlicesList().stream().anyMatch(PurgeTransition::isMoving);
    }
    return command.getPartialList().stream()
        .flatMap(each -> each.getSlicesList().stream())
        .map(state::getSlices)
        .anyMatch(slice -> isMoving(slice) || slice.getChangedEpoch() > command.getSlicesChanged());
  }

  private static long slicesChanged(ClusterMetadata state) {
    return state.getSlicesList().stream().mapToLong(Slice::getChangedEpoch).max().orElse(0);
  }

  private static boolean isMoving(Slice slice) {
    return slice.getPlannedReplicasCount() + slice.getNextReplicasCount() > 0;
  }

  private static int indexOf(ClusterMetadata state, int keyspaceIncarnation) {
    for (int i = 0; i < state.getPurgesCount(); i++) {
      if (state.getPurges(i).getKeyspaceIncarnation() == keyspaceIncarnation) {
        return i;
      }
    }
    return -1;
  }

  /** Removes the GC state of a dropped keyspace. */
  static void forget(ClusterMetadata.Builder state, int keyspaceIncarnation) {
    int index = indexOf(state.buildPartial(), keyspaceIncarnation);
    if (index >= 0) {
      state.removePurges(index);
    }
  }
}
