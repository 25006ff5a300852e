package io.capstan.server.eventual.slice;

import io.capstan.protocol.Feature;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Node;
import io.capstan.v1.Slice;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * The slices and nodes that tombstone GC can still cover in one run. A slice drops out if it is
 * moving or one of its replicas has failed. Before metadata format 9, a keyspace has a single
 * cutoff, so a run covers all slices or none. Thread-safe.
 */
final class GcScope {
  private final ClusterState state;
  private final List<Integer> all;
  private final Set<String> failed = ConcurrentHashMap.newKeySet();

  GcScope(ClusterState state) {
    this.state = state;
    this.all = IntStream.range(0, state.metadata().getSlicesCount()).boxed().toList();
  }

  /** Excludes a node, and with it the slices that it holds. */
  void exclude(String node) {
    failed.add(node);
  }

  /** Returns all slices that a decision can cover. */
  List<Integer> slices() {
    return covered(all);
  }

  /** Returns those of the given slices that a decision can cover. */
  List<Integer> covered(List<Integer> slices) {
    List<Integer> covered = slices.stream().filter(this::includes).toList();
    return state.supports(Feature.PARTIAL_TOMBSTONE_GC) || (failed.isEmpty() && isAll(covered))
        ? covered
        : List.of();
  }

  boolean includes(int slice) {
    Slice placed = state.holdersOfSlice(slice).placed();
    return placed.getPlannedReplicasCount() + placed.getNextReplicasCount() == 0
        && Collections.disjoint(placed.getReplicasList(), failed);
  }

  boolean spansRegions() {
    return state.nodes().stream().map(Node::getRegion).distinct().count() > 1;
  }

  boolean isAll(List<Integer> slices) {
    return slices.size() == all.size();
  }

  /** Returns the nodes that take part in a round for the given slices and have not failed. */
  List<String> nodes(List<Integer> slices) {
    return state.nodes().stream()
        .map(Node::getId)
        .filter(node -> !failed.contains(node) && participates(node, slices))
        .toList();
  }

  private boolean participates(String node, List<Integer> slices) {
    return state.supports(Feature.PARTIAL_TOMBSTONE_GC)
        ? slices.stream().anyMatch(slice -> state.replicasOfSlice(slice).contains(node))
        : !slices.isEmpty() && state.holdsAnything(node);
  }
}
