package io.capstan.stopping;

import io.capstan.ring.ShardLayout;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A Raft group, with the means to find its replicas in the nodes' statuses.
 *
 * @param placed the group according to the metadata
 */
record ObservedGroup(
    String name, Shard placed, Function<GetNodeStatusResponse, Optional<ShardStatus>> find) {
  private static final int RELEASE_1_METADATA_REPLICAS_MAX = 5;

  /** Returns the metadata group and all shards, including those that a split is still filling. */
  static List<ObservedGroup> allOf(GetClusterResponse cluster) {
    List<ObservedGroup> groups = new ArrayList<>();
    groups.add(
        new ObservedGroup(
            "metadata",
            metadataGroup(cluster),
            node -> node.hasMetadata() ? Optional.of(node.getMetadata()) : Optional.empty()));
    for (Shard shard : ShardLayout.of(cluster).shards()) {
      groups.add(
          new ObservedGroup(
              "shard " + shard.getId(),
              shard,
              node ->
                  node.getShardsList().stream()
                      .filter(replica -> replica.getShard() == shard.getId())
                      .findFirst()));
    }
    return groups;
  }

  /** Release 1 does not report the group, which it keeps on an odd number of its first nodes. */
  private static Shard metadataGroup(GetClusterResponse cluster) {
    if (cluster.getMetadataGroup().getReplicasCount() > 0) {
      return cluster.getMetadataGroup();
    }
    int most = Math.min(cluster.getNodesCount(), RELEASE_1_METADATA_REPLICAS_MAX);
    Stream<String> first = cluster.getNodesList().stream().map(Node::getId);
    return Shard.newBuilder().addAllReplicas(first.limit((most - 1) | 1).toList()).build();
  }

  boolean isMoving() {
    return placed.getNextReplicasCount() + placed.getPlannedReplicasCount() > 0;
  }

  /** Returns true if the node is a voter, or may have become one since the metadata was written. */
  boolean mayInclude(String node) {
    return placed.getReplicasList().contains(node) || placed.getNextReplicasList().contains(node);
  }

  Optional<ShardStatus> replica(Observation seen, String node) {
    return seen.status(node).flatMap(find);
  }

  /** Returns the status of the replica that leads in the highest term. */
  Optional<ShardStatus> leader(Observation seen) {
    return seen.statuses().keySet().stream()
        .flatMap(node -> replica(seen, node).filter(own -> own.getLeader().equals(node)).stream())
        .max(Comparator.comparingLong(ShardStatus::getTerm));
  }

  /**
   * Returns the sets of nodes that each need a majority, or empty if they are not known. During a
   * move, the metadata trails the leader and omits voters whose disks are lost.
   */
  Optional<List<List<String>>> voters(Observation seen, ShardStatus leader) {
    if (leader.getVotersCount() == 0) {
      return isMoving() ? Optional.empty() : Optional.of(List.of(placed.getReplicasList()));
    }
    List<String> current = nodes(seen, leader.getVotersList());
    // A new voter is added only once it has caught up, but a removal can follow at any moment.
    List<String> next =
        current.containsAll(placed.getNextReplicasList())
            ? placed.getNextReplicasList()
            : List.of();
    return Optional.of(
        Stream.of(current, nodes(seen, leader.getPreviousVotersList()), next)
            .filter(set -> !set.isEmpty())
            .toList());
  }

  /** Returns the nodes of Raft peers. A peer whose disk no member has keeps its peer id. */
  private static List<String> nodes(Observation seen, List<String> peers) {
    return peers.stream()
        .map(peer ->
            seen.cluster().getNodesList().stream()
                .filter(node -> peer.equals(node.getId() + "." + node.getIncarnation()))
                .map(Node::getId)
                .findFirst()
                .orElse(peer))
        .toList();
  }

  /**
   * Returns why a healthy node's replica does not count, or empty if it does.
   *
   * @param due the log index that the replica must have applied
   */
  Optional<String> problem(Observation seen, String node, ShardStatus leader, long due) {
    ShardStatus replica = replica(seen, node).orElse(null);
    if (replica == null || !replica.getFailure().isEmpty()) {
      return Optional.of("has no running replica");
    }
    if (replica.hasCopiedBytes()) {
      return Optional.of("is receiving a snapshot");
    }
    if (replica.getTerm() != leader.getTerm()
        || !replica.getLeader().equals(leader.getLeader())
        || nodes(seen, leader.getSilentVotersList()).contains(node)
        || !seen.areLinked(node, leader.getLeader())) {
      return Optional.of("is not in contact with the leader");
    }
    return replica.getAppliedIndex() < due ? Optional.of("is behind") : Optional.empty();
  }
}
