package io.capstan.server.coordinator.eventual;

import io.capstan.server.coordinator.request.PackPositions;
import io.capstan.server.coordinator.request.Subpack;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.metadata.ClusterState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The division of a pack's keys by replica set. */
final class ReplicaGroups {
  private ReplicaGroups() {}

  /**
   * Returns the subpacks of all replica sets.
   *
   * @param deferral the response for keys whose slices are moving or are not on this node
   * @param subpacksOfSet returns the subpacks for the keys of one set
   */
  static <R> List<Subpack<R>> divide(
      EventualContext context,
      List<ReplicaKey> keys,
      R deferral,
      Function<PackPositions, List<Subpack<R>>> subpacksOfSet) {
    List<Group> groups = new ArrayList<>();
    PackPositions deferred = new PackPositions();
    for (int position = 0; position < keys.size(); position++) {
      Group group = findOrAdd(context, groups, keys.get(position).slice());
      (group == null ? deferred : group.positions()).add(position);
    }
    List<Subpack<R>> subpacks = new ArrayList<>();
    groups.forEach(group -> subpacks.addAll(subpacksOfSet.apply(group.positions())));
    if (deferred.size() > 0) {
      subpacks.add(Subpack.of(deferred, deferral));
    }
    return subpacks;
  }

  private record Group(int firstSlice, PackPositions positions) {}

  private static @Nullable Group findOrAdd(EventualContext context, List<Group> groups, int slice) {
    ClusterState state = context.state();
    for (Group group : groups) {
      if (state.shareStableReplicas(group.firstSlice(), slice)) {
        return group;
      }
    }
    boolean isStable = state.shareStableReplicas(slice, slice);
    if (!isStable || !state.holdersOfSlice(slice).include(context.self())) {
      return null;
    }
    Group group = new Group(slice, new PackPositions());
    groups.add(group);
    return group;
  }
}
