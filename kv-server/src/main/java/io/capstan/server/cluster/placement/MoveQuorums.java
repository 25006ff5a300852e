package io.capstan.server.cluster.placement;

import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.Quorums;
import io.capstan.server.eventual.slice.EventualSlices;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Slice;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The conditions under which a moving slice may take its next step (repair.md Q6). Pure.
 *
 * @param keyspaces the EVENTUAL keyspaces, of which the most demanding one decides
 * @param fenced the members that a recovery has declared lost, for which no move waits
 * @param regionOf returns a node's region, or the empty string if the cluster has no local quorums
 */
record MoveQuorums(
    Slice slice, List<Keyspace> keyspaces, List<String> fenced, UnaryOperator<String> regionOf) {
  MoveQuorums(Slice slice, List<Keyspace> keyspaces) {
    this(slice, keyspaces, List.of(), node -> "");
  }

  static MoveQuorums of(ClusterState state, int slice) {
    return new MoveQuorums(
        state.metadata().getSlices(slice),
        eventual(state),
        state.lostMembers(),
        state.hasRegions() ? state::regionOf : node -> "");
  }

  static List<Keyspace> eventual(ClusterState state) {
    return state.metadata().getKeyspacesList().stream()
        .filter(keyspace -> keyspace.getMode() == Mode.MODE_EVENTUAL)
        .toList();
  }

  /** Returns the old replicas that know of the current step, and so refuse earlier placements. */
  List<String> informed(Map<String, Long> nodeEpochs) {
    return slice.getReplicasList().stream()
        .filter(node -> nodeEpochs.getOrDefault(node, -1L) >= slice.getChangedEpoch())
        .toList();
  }

  /**
   * Returns true if the given old replicas together have every write that must be carried over.
   *
   * @param lost tests whether the move may give up on a leaving replica
   */
  boolean areEnoughSources(Collection<String> merged, Predicate<String> lost) {
    int replicas = slice.getReplicasCount();
    List<String> skipped =
        slice.getReplicasList().stream()
            .filter(node -> fenced.contains(node) || !slice.getNextReplicasList().contains(node))
            .filter(node -> !merged.contains(node))
            .toList();
    // Writes that only lost leavers have are given up, unless those could be a majority.
    long givenUp =
        slice.getReplicasList().stream()
            .filter(node -> !merged.contains(node) && isGivenUp(node, lost))
            .count();
    long attainable =
        Math.max(replicas - givenUp, Quorums.overlapping(replicas, Quorums.majority(replicas)));
    return skipped.stream().allMatch(lost.or(fenced::contains))
        && intersectLocalMajorities(merged, lost)
        && keyspaces.stream()
            .allMatch(keyspace ->
                merged.size() >= Math.min(attainable, EventualSlices.needed(keyspace, replicas)));
  }

  /** Returns the replicas of a shrunken set that need the writes, so that every read finds them. */
  QuorumRule copiesNeeded() {
    List<String> next = slice.getNextReplicasList();
    int copies =
        keyspaces.stream()
            .mapToInt(keyspace -> minWrite(keyspace, next.size()))
            .reduce(Quorums.majority(next.size()), Math::max);
    return changedMajorities(next).reduce(QuorumRule.of(next, copies), QuorumRule::and);
  }

  /**
   * Returns true if, in each region that the move changes, the nodes intersect every old majority
   * or lack only lost replicas that the plan gives up (regions.md Q18).
   */
  private boolean intersectLocalMajorities(Collection<String> nodes, Predicate<String> lost) {
    return changedMajorities(slice.getReplicasList())
        .allMatch(majority ->
            majority.isIntersectedBy(nodes::contains)
                || majority.replicas().stream()
                    .filter(majority::counts)
                    .allMatch(node -> nodes.contains(node) || isGivenUp(node, lost)));
  }

  /** Returns true for a lost replica that leaves in this move or a later one of the plan. */
  private boolean isGivenUp(String node, Predicate<String> lost) {
    boolean stays =
        slice.getPlannedReplicasList().contains(node) && slice.getNextReplicasList().contains(node);
    return fenced.contains(node) || (!stays && lost.test(node));
  }

  /** Returns the local majorities of a replica set, in the regions that gain or lose a replica. */
  private Stream<QuorumRule> changedMajorities(List<String> replicas) {
    List<String> old = slice.getReplicasList();
    List<String> next = slice.getNextReplicasList();
    return Stream.concat(old.stream(), next.stream())
        .filter(node -> old.contains(node) != next.contains(node))
        .map(regionOf)
        .filter(region -> !region.isEmpty())
        .distinct()
        .map(region -> QuorumRule.majorityIn(region, replicas, regionOf))
        .filter(QuorumRule::isAttainable);
  }

  /**
   * Returns true if writes no longer need to reach the old replicas, because those that still
   * accept reads by the old placement are too few to form a read quorum.
   *
   * @param lost tests whether a node that did not report its epoch is presumed dead
   */
  boolean canFinish(Map<String, Long> nodeEpochs, Predicate<String> lost) {
    int replicas = slice.getReplicasCount();
    List<String> informed = informed(nodeEpochs);
    if (slice.getNextReplicasCount() != replicas
        && replicas - informed.size() >= Quorums.majority(replicas)) {
      return false; // They may still serve reads on the other side of a partition.
    }
    long behind =
        slice.getReplicasList().stream()
            .filter(node -> !fenced.contains(node))
            .filter(
                node -> nodeEpochs.containsKey(node) ? !informed.contains(node) : !lost.test(node))
            .count();
    return intersectLocalMajorities(informed, lost)
        && keyspaces.stream().allMatch(keyspace -> behind < minReadQuorum(keyspace, replicas));
  }

  /** Returns the smallest read quorum that is guaranteed to see every write. */
  private static int minReadQuorum(Keyspace keyspace, int replicas) {
    return Math.min(
        Quorums.majority(replicas), Quorums.overlapping(replicas, minWrite(keyspace, replicas)));
  }

  private static int minWrite(Keyspace keyspace, int replicas) {
    return Math.max(1, Math.min(replicas, keyspace.getOptions().getMinWrite()));
  }
}
