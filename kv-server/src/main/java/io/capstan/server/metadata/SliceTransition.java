package io.capstan.server.metadata;

import io.capstan.log.v1.AdvanceSlices;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Feature;
import io.capstan.v1.Slice;
import io.capstan.v1.SliceOrBuilder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The metadata transitions that move slices of EVENTUAL keyspaces between nodes (repair.md Q6).
 * Pure, like {@link MetadataTransition}.
 */
final class SliceTransition {
  private SliceTransition() {}

  static MetadataResult advance(ClusterMetadata state, AdvanceSlices command) {
    ClusterMetadata.Builder after = MetadataTransition.nextEpoch(state);
    // Replicas of release 2 must compute the same state, and they shrink a set without a merge.
    boolean safeShrinks = Feature.REPLICATION_CHANGES.isIn(state.getFormat());
    UnaryOperator<String> regionOf =
        state.getRegionsCount() == 0 ? node -> "" : new ClusterState(state)::regionOf;
    boolean changed = false;
    for (AdvanceSlices.At at : command.getSlicesList()) {
      if (isSlice(state, at.getSlice())) {
        Slice.Builder slice = after.getSlicesBuilder(at.getSlice());
        if (slice.getChangedEpoch() == at.getChangedEpoch()
            && !(at.getNeedsNoRows() && awaitsRows(slice) && (safeShrinks || !shrinks(slice)))
            && advance(slice, safeShrinks, regionOf)) {
          slice.setChangedEpoch(after.getEpoch());
          changed = true;
        }
      }
    }
    return MetadataTransition.done(changed ? RegionCounts.settle(after.build()) : state);
  }

  static boolean isSlice(ClusterMetadata state, int number) {
    return number >= 0 && number < state.getSlicesCount();
  }

  /** Returns true if the move cannot advance until the next replicas have the slice's rows. */
  static boolean awaitsRows(SliceOrBuilder slice) {
    return slice.getNextReplicasCount() > 0 && !slice.getNextAreRead() && isWanted(slice);
  }

  /** Returns true if the current move only removes replicas. */
  static boolean shrinks(SliceOrBuilder slice) {
    return slice.getNextReplicasCount() > 0 && newcomers(slice).isEmpty();
  }

  /** Returns true if the current move still leads toward the plan. */
  private static boolean isWanted(SliceOrBuilder slice) {
    return shrinks(slice)
        ? GroupTransition.isSame(slice.getPlannedReplicasList(), slice.getNextReplicasList())
        : slice.getPlannedReplicasList().containsAll(newcomers(slice));
  }

  /** Advances the move by one step. Returns false if there is nothing to do. */
  private static boolean advance(
      Slice.Builder slice, boolean safeShrinks, UnaryOperator<String> regionOf) {
    List<String> planned = List.copyOf(slice.getPlannedReplicasList());
    if (slice.getNextReplicasCount() == 0) {
      List<String> next = next(slice.getReplicasList(), planned, safeShrinks, regionOf);
      slice.addAllNextReplicas(next);
      return !next.isEmpty();
    }
    if (!slice.getNextAreRead() && !isWanted(slice) && (safeShrinks || !shrinks(slice))) {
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

  /**
   * Returns the replicas after one change toward the plan; empty if no change is planned. A step
   * swaps one replica within a region, or else adds one, or else drops all that are surplus.
   */
  private static List<String> next(
      List<String> replicas,
      List<String> planned,
      boolean safeShrinks,
      UnaryOperator<String> regionOf) {
    if (planned.isEmpty() || GroupTransition.isSame(replicas, planned)) {
      return List.of();
    }
    List<String> next = new ArrayList<>(replicas);
    List<String> added = planned.stream().filter(node -> !replicas.contains(node)).toList();
    List<String> removed = replicas.stream().filter(node -> !planned.contains(node)).toList();
    for (String from : removed) {
      for (String to : added) {
        if (regionOf.apply(from).equals(regionOf.apply(to))) {
          next.set(next.indexOf(from), to);
          return Collections.unmodifiableList(next);
        }
      }
    }
    if (added.isEmpty()) {
      // A set in between could depend on a dead node that is about to be dropped.
      next.removeAll(safeShrinks ? removed : removed.subList(0, 1));
    } else {
      next.add(added.get(0));
    }
    return Collections.unmodifiableList(next);
  }

  static void plan(Slice.Builder slice, List<String> replicas) {
    slice.clearPlannedReplicas();
    if (slice.getNextReplicasCount() > 0
        || !GroupTransition.isSame(replicas, slice.getReplicasList())) {
      slice.addAllPlannedReplicas(replicas);
    }
  }
}
