package io.capstan.client.shell.admin.shard;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.ring.ShardLayout;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.Duty;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Node;
import io.capstan.v1.Region;
import io.capstan.v1.ReplicaMove;
import io.capstan.v1.Shard;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A check that a membership change has taken effect after all replica moves have finished. A later
 * change, by another operator or by {@code replace-after}, can override it before then.
 */
public final class ChangeOutcome {
  private ChangeOutcome() {}

  /** Throws {@link CommandFailed} if the change was overridden. */
  public static void require(Change change, ClusterView cluster) {
    Optional<Node> member = cluster.node(change.getId());
    if (!member
        .map(node -> hasTakenEffect(change, node, cluster))
        .orElse(change.getDuty() == Duty.DUTY_LEAVES)) {
      throw CommandFailed.refused(
          "the change of %s was overridden by a later one before it was complete"
              .formatted(change.getId()),
          "see kv admin node list, and run the command again if it is still wanted");
    }
  }

  private static boolean hasTakenEffect(Change change, Node node, ClusterView cluster) {
    return (!change.hasDuty() || change.getDuty() == node.getDuty())
        && (!change.hasWeight() || change.getWeight() == node.getWeight())
        && (!change.hasRegion() || change.getRegion().equals(node.getRegion()))
        && (!change.hasZone() || change.getZone().equals(node.getZone()))
        && !(change.getDuty() == Duty.DUTY_LEAVES && hasReplicas(node.getId(), cluster));
  }

  /** Returns a warning if the change was recorded but the node still holds no replicas. */
  public static Optional<String> caveat(Change change, ClusterView cluster) {
    String id = change.getId();
    if (change.getDuty() == Duty.DUTY_LEAVES || hasReplicas(id, cluster)) {
      return Optional.empty();
    }
    Node node = cluster.node(id).orElse(Node.getDefaultInstance());
    if (node.getDuty() == Duty.DUTY_HOLDS && lacksCount(node.getRegion(), cluster)) {
      return Optional.empty();
    }
    return Optional.of(
        change.hasDuty()
            ? id + " holds nothing: its weight is too low for a single replica"
            : "%s holds nothing, so this takes effect only with: kv admin node add %s"
                .formatted(id, id));
  }

  /** Returns advice for each region of the added nodes that gets no EVENTUAL replicas. */
  public static List<String> withoutEventualData(List<String> added, ClusterView cluster) {
    return added.stream()
        .flatMap(id -> cluster.node(id).stream())
        .map(Node::getRegion)
        .distinct()
        .filter(region -> lacksCount(region, cluster))
        .map(region ->
            "region %s will hold only voters; for EVENTUAL data and local quorums, run afterward: kv admin replication %s=N"
                .formatted(region, region))
        .toList();
  }

  private static boolean lacksCount(String region, ClusterView cluster) {
    List<Region> counts = cluster.toProto().getRegionsList();
    return !counts.isEmpty()
        && counts.stream()
            .noneMatch(each -> each.getName().equals(region) && each.getReplicas() > 0);
  }

  /** Returns advice if some of the added nodes have no shard with slices after the moves. */
  public static Optional<String> withoutStrongData(
      List<String> added, List<ReplicaMove> moves, ClusterView cluster) {
    Set<String> idle = new LinkedHashSet<>(added);
    for (ShardLayout.Part part : cluster.layout().parts(Keyspace.getDefaultInstance())) {
      idle.removeAll(replicasAfter(moves, part.shard()));
    }
    String advice =
        ShardPolicyCommand.isOn(cluster.toProto().getShardPolicy())
            ? "%s will hold no STRONG data until the shards are split; see when with kv admin shard policy, or run afterward: kv admin shard rebalance"
            : "%s will hold no STRONG data; to spread it over all nodes, run afterward: kv admin shard rebalance";
    return idle.isEmpty()
        ? Optional.empty()
        : Optional.of(advice.formatted(String.join(", ", idle)));
  }

  private static Set<String> replicasAfter(List<ReplicaMove> moves, Shard shard) {
    Set<String> replicas = new HashSet<>(shard.getReplicasList());
    for (ReplicaMove move : moves) {
      if (move.hasShard() && move.getShard() == shard.getId()) {
        replicas.remove(move.getFrom());
        replicas.add(move.getTo());
      }
    }
    return replicas;
  }

  static boolean hasReplicas(String node, ClusterView cluster) {
    GetClusterResponse placement = cluster.toProto();
    return placement.getMetadataGroup().getReplicasList().contains(node)
        || cluster.shards().stream().anyMatch(shard -> shard.getReplicasList().contains(node))
        || placement.getSliceReplicasList().stream()
            .anyMatch(slice -> slice.getReplicasList().contains(node));
  }
}
