package io.capstan.server.cluster.resharding;

import io.capstan.protocol.Feature;
import io.capstan.ring.ShardUsages;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.KeyspaceHolds;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.ShardPolicyState;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The conditions that keep the shard policy from acting, as messages for operators. */
final class PolicyHolds {
  private static final String HOW_TO_ENABLE = "; to turn it on, run: kv admin shard policy on";
  private static final String AFTER_UPGRADING =
      "; once all clients and backup jobs are upgraded, run: kv admin shard policy --earlier-clients none";

  /** A node stores the rows that it receives twice: in a log or snapshot, and in its row store. */
  private static final int FREE_SPACE_FACTOR = 2;

  private PolicyHolds() {}

  static Optional<String> ofCluster(ClusterState state) {
    if (!state.supports(Feature.RESHARDING)) {
      return Optional.of("the upgrade is not finished; see: kv admin upgrade");
    }
    return ofPolicy(state.metadata().getShardPolicy())
        .or(() -> KeyspaceHolds.migrationHold(state.metadata()))
        .or(() ->
            state.migrations().isEmpty() && state.movesLeft() == 0
                ? Optional.empty()
                : Optional.of("waiting for migrations and replica moves to finish"));
  }

  static Optional<String> ofPolicy(ShardPolicyState policy) {
    return switch (policy.getActivation()) {
      case ACTIVATION_ON -> ofClients(policy);
      case ACTIVATION_OFF, UNRECOGNIZED ->
          Optional.of("an operator turned the policy off" + HOW_TO_ENABLE);
      case ACTIVATION_MANUAL ->
          Optional.of("the policy is off because an operator chose the shards" + HOW_TO_ENABLE);
      case ACTIVATION_UNSPECIFIED ->
          Optional.of(
              "the policy is off because an earlier release formed the cluster" + HOW_TO_ENABLE);
    };
  }

  private static Optional<String> ofClients(ShardPolicyState policy) {
    return switch (policy.getEarlierClients()) {
      case EARLIER_CLIENTS_NONE, EARLIER_CLIENTS_IGNORED -> Optional.empty();
      case EARLIER_CLIENTS_SEEN ->
          Optional.of(
              "suspended because a client of release 1 or 2 connected at "
                  + Instant.ofEpochMilli(policy.getSeenMillis())
                  + AFTER_UPGRADING);
      case EARLIER_CLIENTS_UNSPECIFIED, UNRECOGNIZED ->
          Optional.of(
              "suspended because an upgraded cluster may have clients of release 1 or 2"
                  + AFTER_UPGRADING);
    };
  }

  static Optional<String> ofNodes(List<GetNodeStatusResponse> nodes) {
    return nodes.stream()
        .filter(node -> !node.getReady() || node.getWritesRefusedForDisk())
        .findFirst()
        .map(node ->
            "waiting for node %s: %s"
                .formatted(
                    node.getNodeId(),
                    node.getReady() ? "its disk is full" : node.getNotReadyBecause()));
  }

  /** Returns a message if a node lacks the space for the rows that a plan sends to it. */
  static Optional<String> ofDisks(ShardPlan plan, List<GetNodeStatusResponse> nodes) {
    Map<String, Long> received = plan.receivedBytes(ShardUsages.of(nodes));
    for (GetNodeStatusResponse node : nodes) {
      long needed = FREE_SPACE_FACTOR * received.getOrDefault(node.getNodeId(), 0L);
      if (node.getDiskFreeBytes() < needed) {
        return Optional.of(
            "a change is due, but node %s has %d bytes free and needs %d; add disk space"
                .formatted(node.getNodeId(), node.getDiskFreeBytes(), needed));
      }
    }
    return Optional.empty();
  }
}
