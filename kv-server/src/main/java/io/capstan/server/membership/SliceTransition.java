package io.capstan.server.membership;

import io.capstan.log.v1.AdvanceSlices;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataResult;
import io.capstan.v1.Slice;
import io.capstan.v1.SliceOrBuilder;
import java.util.ArrayList;
import java.util.List;

/**
 * The metadata transitions that move slices of EVENTUAL keyspaces between nodes (protocols.md Q6).
 * Pure, like {@link MetadataTransition}.
 */
final class SliceTransition {
  private SliceTransition() {}

  static MetadataResult advance(ClusterMetadata state, AdvanceSlices command) {
    ClusterMetadata.Builder after = MetadataTransition.nextEpoch(state);
    boolean changed = false;
    for (AdvanceSlices.At at : command.getSlicesList()) {
      if (isSlice(state, at.getSlice())) {
        Slice.Builder slice = after.getSlicesBuilder(at.getSlice());
        if (slice.getChangedEpoch() == at.getChangedEpoch()
            && !(at.getNeedsNoRows() && awaitsRows(slice))
            && advance(slice)) {
          slice.setChangedEpoch(after.getEpoch());
          changed = true;
        }
      }
    }
    return MetadataTransition.done(changed ? after.build() : state);
  }

  static boolean isSlice(ClusterMetadata state, int number) {
    return number >= 0 && number < state.getSlicesCount();
  }

  /** Returns true if the move cannot advance until a node has received the slice. */
  static boolean awaitsRows(SliceOrBuilder slice) {
    List<String> newcomers = newcomers(slice);
    return !slice.getNextAreRead()
        && !newcomers.isEmpty()
        && slice.getPlannedReplicasList().containsAll(newcomers);
  }

  /** Advances the move by one step. Returns false if there is nothing to do. */
  private static boolean advance(Slice.Builder slice) {
    List<String> planned = List.copyOf(slice.getPlannedReplicasList());
    if (slice.getNextReplicasCount() == 0) {
      List<String> next = next(slice.getReplicasList(), planned);
      slice.addAllNextReplicas(next);
      return !next.isEmpty();
    }
    if (!slice.getNextAreRead() && !planned.containsAll(newcomers(slice))) {
      // The plan has changed, and reads have not switched yet, so cancel the step.
      slice.clearNextReplicas();
      return clearPlanIfReached(slice, planned);
    }
    if (!slice.getNextAreRead()) {
      slice.setNextAreRead(true);
      return true;
    }
    List<String> replicas = List.copyOf(slice.getNextReplicasList());
    slice.clearReplicas().addAllReplicas(replicas).clearNextReplicas().clearNextAreRead();
    return clearPlanIfReached(slice, planned);
  }

  private static boolean clearPlanIfReached(Slice.Builder slice, List<String> planned) {
    if (GroupTransition.isSame(slice.getReplicasList(), planned)) {
      slice.clearReplicas().addAllReplicas(planned).clearPlannedReplicas();
    }
    return true;
  }

  /** Returns the nodes that receive the slice in the current move. */
  private static List<String> newcomers(SliceOrBuilder slice) {
    return slice.getNextReplicasList().stream()
        .filter(node -> !slice.getReplicasList().contains(node))
        .toList();
  }

  /** Returns the replicas after one change toward the plan; empty if no change is planned. */
  private static List<String> next(List<String> replicas, List<String> planned) {
    if (planned.isEmpty() || GroupTransition.isSame(replicas, planned)) {
      return List.of();
    }
    List<String> next = new ArrayList<>(replicas);
    List<String> added = planned.stream().filter(node -> !replicas.contains(node)).toList();
    List<String> removed = replicas.stream().filter(node -> !planned.contains(node)).toList();
    if (removed.isEmpty()) {
      next.add(added.get(0));
    } else if (added.isEmpty()) {
      next.remove(removed.get(0));
    } else {
      next.set(next.indexOf(removed.get(0)), added.get(0));
    }
    return next;
  }

  static void plan(Slice.Builder slice, List<String> replicas) {
    slice.clearPlannedReplicas();
    if (slice.getNextReplicasCount() > 0
        || !GroupTransition.isSame(replicas, slice.getReplicasList())) {
      slice.addAllPlannedReplicas(replicas);
    }
  }
}
