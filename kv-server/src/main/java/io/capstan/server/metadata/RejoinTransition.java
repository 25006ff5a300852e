package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.RejoinNode;
import io.capstan.protocol.Feature;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import java.util.List;

/**
 * The metadata transitions that bring a member back with an empty disk (elections.md R4). Pure.
 *
 * <p>The member gets a new incarnation, which makes it a new Raft peer. It is removed from each of
 * its groups and planned back in, so the leaders replace the lost voter as in any move. It keeps
 * its slices, but does not count toward quorums until it has rebuilt their rows (repair.md Q5).
 */
public final class RejoinTransition {
  private RejoinTransition() {}

  static MetadataResult allow(ClusterMetadata metadata, String id) {
    try {
      ClusterState state = new ClusterState(metadata);
      Node member = member(state, id);
      requireRecoverable(state, id);
      return MetadataTransition.done(
          with(metadata, member.toBuilder().setMayRejoin(true).build()).build());
    } catch (CapstanException refusal) {
      return MetadataTransition.refused(metadata, refusal.failure(), refusal.error().getMessage());
    }
  }

  static MetadataResult rejoin(ClusterMetadata metadata, RejoinNode command) {
    ClusterState state = new ClusterState(metadata);
    try {
      check(state, command);
    } catch (CapstanException refusal) {
      return MetadataTransition.refused(metadata, refusal.failure(), refusal.error().getMessage());
    }
    Node node = command.getNode();
    Node member = member(state, node.getId());
    if (member.getIncarnation().equals(node.getIncarnation())) {
      return MetadataTransition.done(metadata);
    }
    Node rejoined =
        IdentityChecks.withAddressesOf(member, node).toBuilder()
            .setIncarnation(node.getIncarnation())
            .setMayRejoin(false)
            .setRejoined(true)
            .build();
    ClusterMetadata.Builder after =
        with(metadata, rejoined).setMetadataGroup(state.metadataGroup());
    FoundingVoters.preserve(state, node.getId(), after);
    GroupTransition.groups(after).forEach(group -> replan(group, node.getId()));
    // Invalidates any promises that the lost disk made in a move or a tombstone GC round.
    after.getSlicesBuilderList().stream()
        .filter(slice -> new SliceHolders(slice.build()).include(node.getId()))
        .forEach(slice -> slice.setChangedEpoch(after.getEpoch()));
    return MetadataTransition.done(after.build());
  }

  /**
   * Checks that a node may replace the member with the same ID.
   *
   * @throws CapstanException DISK_REPLACED or NODE_ID_TAKEN without permission; VERSION_UNSUPPORTED
   *     or INVALID_ARGUMENT if the cluster cannot take the node back
   */
  public static void check(ClusterState state, RejoinNode command) {
    Node node = command.getNode();
    Node member = member(state, node.getId());
    if (member.getIncarnation().equals(node.getIncarnation())) {
      return;
    }
    // If the address differs, the original member may still be running.
    boolean optedIn = command.getOptedIn() && member.getAddress().equals(node.getAddress());
    if (!optedIn && !member.getMayRejoin()) {
      throw IdentityChecks.taken(member, node);
    }
    requireRecoverable(state, node.getId());
  }

  private static void requireRecoverable(ClusterState state, String id) {
    state.require(Feature.REJOIN);
    if (state.lostMembers().contains(id)) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "node '%s' cannot rejoin: it was declared lost. Start it with --join once kv admin node list no longer shows it"
              .formatted(id));
    }
    for (Shard group : state.groups()) {
      if (group.getReplicasList().contains(id) && group.getReplicasCount() < 3) {
        throw CapstanException.of(
            Failure.INVALID_ARGUMENT,
            "node '%s' cannot rejoin: %s has no majority without its lost disk. See 'Most nodes are lost' in docs/operations/recovery.md"
                .formatted(id, state.nameOf(group)));
      }
    }
  }

  private static void replan(Shard.Builder group, String id) {
    List<String> replicas = List.copyOf(group.getReplicasList());
    if (replicas.contains(id)) {
      group
          .clearReplicas()
          .addAllReplicas(replicas.stream().filter(node -> !node.equals(id)).toList());
      if (group.getPlannedReplicasCount() == 0) {
        group.addAllPlannedReplicas(replicas);
      }
    }
  }

  private static Node member(ClusterState state, String id) {
    return state
        .node(id)
        .orElseThrow(() ->
            CapstanException.of(
                Failure.INVALID_ARGUMENT, ClusterState.unknownNode(id, state.nodes())));
  }

  private static ClusterMetadata.Builder with(ClusterMetadata state, Node member) {
    List<Node> nodes =
        state.getNodesList().stream()
            .map(node -> node.getId().equals(member.getId()) ? member : node)
            .toList();
    return MetadataTransition.nextEpoch(state).clearNodes().addAllNodes(nodes);
  }
}
