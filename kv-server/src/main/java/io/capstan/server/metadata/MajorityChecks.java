package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.PreferenceList;
import io.capstan.v1.Region;
import io.capstan.v1.Shard;
import java.util.List;
import java.util.function.Predicate;

/** The checks that a plan leaves majorities among the reachable nodes. They throw UNAVAILABLE. */
record MajorityChecks(ClusterState state, Predicate<String> reachable) {
  void require(MovePlan plan) {
    for (int i = 0; i < plan.shards().size(); i++) {
      requireForGroup(state.shards().get(i), plan.shards().get(i));
    }
    requireForGroup(state.metadataGroup(), plan.metadata());
    for (int slice = 0; slice < plan.slices().size(); slice++) {
      List<String> present = state.replicasOfSlice(slice);
      List<String> planned = plan.slices().get(slice).nodes();
      requireKept("slice " + slice, present, planned);
      for (Region region : state.metadata().getRegionsList()) {
        String name = region.getName();
        requireKept(
            "slice " + slice + " in region " + name,
            RegionCounts.within(state, name, present),
            RegionCounts.within(state, name, planned));
      }
      if (!plan.regions().isEmpty() && !GroupTransition.isSame(present, planned)) {
        requireSources(slice, present);
        requireMajority("slice " + slice, planned);
      }
    }
  }

  private void requireForGroup(Shard group, PreferenceList planned) {
    requireMajority(state.nameOf(group), group.getReplicasList());
    requireMajority(state.nameOf(group), planned.nodes());
  }

  private void requireKept(String name, List<String> present, List<String> planned) {
    if (!planned.isEmpty() && hasMajority(present)) {
      requireMajority(name, planned);
    }
  }

  /** Refuses a move that could not finish, because unreachable replicas form a majority. */
  private void requireSources(int slice, List<String> present) {
    if (2 * unreachable(present).size() > present.size()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "%s cannot be reached, and hold most replicas of slice %d. Start those nodes, or give them up with kv admin recover"
              .formatted(unreachable(present), slice));
    }
  }

  private void requireMajority(String name, List<String> nodes) {
    if (!hasMajority(nodes)) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "%s would have no majority: of its replicas on %s, %s cannot be reached. Start or replace those nodes"
              .formatted(name, nodes, unreachable(nodes)));
    }
  }

  private boolean hasMajority(List<String> nodes) {
    return 2 * unreachable(nodes).size() < nodes.size();
  }

  private List<String> unreachable(List<String> nodes) {
    return nodes.stream().filter(reachable.negate()).toList();
  }
}
