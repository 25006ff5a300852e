package io.capstan.server.coordinator.gateway;

import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntUnaryOperator;

/** A read whose subrequests may be served by different nodes. Not thread-safe. */
interface SplitRead {
  int subrequests();

  /** Returns a subrequest's operation, which may depend on the outcomes added so far. */
  Operation subrequest(int index);

  /** Adds a subrequest's successful outcome. */
  void add(int index, Outcome outcome);

  /** Returns the combined outcome, once all subrequests have been added. */
  Outcome outcome();

  /** Groups the numbers below {@code count} by the replicas of their slices. */
  static List<List<Integer>> groupByReplicas(
      ClusterState state, int count, IntUnaryOperator slice) {
    Map<Set<String>, List<Integer>> groups = new LinkedHashMap<>();
    for (int i = 0; i < count; i++) {
      Set<String> replicas = Set.copyOf(state.holdersOfSlice(slice.applyAsInt(i)).read());
      groups.computeIfAbsent(replicas, unused -> new ArrayList<>()).add(i);
    }
    return List.copyOf(groups.values());
  }
}
