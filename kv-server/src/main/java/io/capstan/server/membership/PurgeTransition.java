package io.capstan.server.membership;

import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.Purge;
import io.capstan.log.v1.PurgeDeleted;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Slice;

/**
 * The metadata transition that advances the tombstone GC cutoff of EVENTUAL keyspaces (protocols.md
 * Q4). Pure, like {@link MetadataTransition}.
 */
final class PurgeTransition {
  private PurgeTransition() {}

  static MetadataResult decide(ClusterMetadata state, PurgeDeleted command) {
    if (!command.getAbandon()
        && (command.getSlicesChanged() != slicesChanged(state) || slicesMove(state))) {
      return MetadataTransition.refused(
          state, Failure.EPOCH_STALE, "slice replicas have changed since the round began");
    }
    ClusterMetadata after = state;
    for (int keyspace : command.getKeyspaceIncarnationsList()) {
      if (state.getKeyspacesList().stream().anyMatch(each -> isEventual(each, keyspace))) {
        after = decide(after, keyspace, command);
      }
    }
    return MetadataTransition.done(
        after.equals(state)
            ? state
            : MetadataTransition.nextEpoch(state)
                .clearPurges()
                .addAllPurges(after.getPurgesList())
                .build());
  }

  /** Applies a decision. The cutoff never decreases, and an abandoned round stays abandoned. */
  private static ClusterMetadata decide(ClusterMetadata state, int keyspace, PurgeDeleted command) {
    int index = indexOf(state, keyspace);
    Purge before = index < 0 ? Purge.getDefaultInstance() : state.getPurges(index);
    long decidedMillis =
        command.getAbandon()
            ? before.getAbandonedMillis()
            : Math.max(before.getAbandonedMillis(), before.getThroughMillis());
    if (command.getThroughMillis() <= decidedMillis) {
      return state;
    }
    Purge.Builder after = before.toBuilder().setKeyspaceIncarnation(keyspace);
    if (command.getAbandon()) {
      after.setAbandonedMillis(command.getThroughMillis());
    } else {
      after.setThroughMillis(command.getThroughMillis());
    }
    ClusterMetadata.Builder next = state.toBuilder();
    return (index < 0 ? next.addPurges(after) : next.setPurges(index, after)).build();
  }

  private static boolean isEventual(Keyspace keyspace, int incarnation) {
    return keyspace.getIncarnation() == incarnation && keyspace.getMode() == Mode.MODE_EVENTUAL;
  }

  private static long slicesChanged(ClusterMetadata state) {
    return state.getSlicesList().stream().mapToLong(Slice::getChangedEpoch).max().orElse(0);
  }

  private static boolean slicesMove(ClusterMetadata state) {
    return state.getSlicesList().stream()
        .anyMatch(slice -> slice.getPlannedReplicasCount() + slice.getNextReplicasCount() > 0);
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
