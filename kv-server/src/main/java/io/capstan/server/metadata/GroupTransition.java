package io.capstan.server.metadata;

import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.PlanReplicas;
import io.capstan.log.v1.ReportVoters;
import io.capstan.protocol.Feature;
import io.capstan.v1.Node;
import io.capstan.v1.RemoveNodeRequest;
import io.capstan.v1.Shard;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The metadata transitions that move Raft group replicas between nodes. Pure, like {@link
 * MetadataTransition}.
 *
 * <p>A plan assigns the target replicas of each group. The group's leader reports its current
 * voters, and the resulting state names the next voters. The leader reconfigures the group toward
 * them, and a later report completes the move. A leader reports only while no configuration change
 * is in flight, and reports from earlier leaders are rejected. A node that is neither a current nor
 * a next replica is therefore not a voter and cannot become one (protocols/membership.md R16).
 */
final class GroupTransition {
  private GroupTransition() {}

  static MetadataResult plan(ClusterMetadata state, PlanReplicas command) {
    if (command.getEpoch() != state.getEpoch()) {
      return MetadataTransition.refused(
          state,
          Failure.EPOCH_STALE,
          "the cluster has changed since the moves were planned; try again");
    }
    ClusterMetadata.Builder after = MetadataTransition.nextEpoch(state);
    after.setMetadataGroup(new ClusterState(state).metadataGroup());
    if (command.getReplication() != 0) {
      after.setReplication(command.getReplication());
    }
    Map<String, Node> changed = new HashMap<>();
    command.getNodesList().forEach(node -> changed.put(node.getId(), node));
    for (Node.Builder member : after.getNodesBuilderList()) {
      Node to = changed.get(member.getId());
      if (to != null) {
        member.setDuty(to.getDuty()).setWeight(to.getWeight()).setZone(to.getZone());
        if (Feature.REGIONS.isIn(state.getFormat())) {
          member.setRegion(to.getRegion());
        }
      }
    }
    planGroups(state, command, after);
    planSlices(state, command, after);
    RegionCounts.change(after, command.getRegionsList());
    return MetadataTransition.done(RegionCounts.settle(after.build()));
  }

  private static void planGroups(
      ClusterMetadata state, PlanReplicas command, ClusterMetadata.Builder after) {
    Map<Long, List<String>> planned = new HashMap<>();
    command
        .getGroupsList()
        .forEach(group -> planned.put(group.getLineage(), group.getReplicasList()));
    for (Shard.Builder group : groups(after).toList()) {
      List<String> to = planned.get(group.getLineage());
      if (to != null) {
        // Only a move removes a lost disk from the voters, even if the replicas stay the same.
        boolean mayHaveLostVoter =
            group.getPlannedReplicasCount() > 0
                && (state.hasRecoveryPlan()
                    || state.getNodesList().stream().anyMatch(Node::getRejoined));
        group.clearPlannedReplicas();
        if (!to.equals(group.getReplicasList())
            || group.getNextReplicasCount() > 0
            || mayHaveLostVoter) {
          group.addAllPlannedReplicas(to);
        }
      }
    }
  }

  private static void planSlices(
      ClusterMetadata state, PlanReplicas command, ClusterMetadata.Builder after) {
    // Slices that the plan omits keep their current replicas, or finish the step in progress.
    after
        .getSlicesBuilderList()
        .forEach(slice ->
            SliceTransition.plan(
                slice,
                slice.getNextReplicasCount() > 0
                    ? List.copyOf(slice.getNextReplicasList())
                    : List.copyOf(slice.getReplicasList())));
    command.getSlicesList().stream()
        .filter(slice -> SliceTransition.isSlice(state, slice.getSlice()))
        .forEach(slice ->
            SliceTransition.plan(
                after.getSlicesBuilder(slice.getSlice()), slice.getReplicasList()));
  }

  static MetadataResult report(ClusterMetadata state, ReportVoters report) {
    ClusterMetadata.Builder after = MetadataTransition.nextEpoch(state);
    Optional<Shard.Builder> group =
        groups(after).filter(each -> each.getLineage() == report.getLineage()).findFirst();
    if (group.isEmpty() || report.getVotersCount() == 0) {
      return MetadataTransition.refused(
          state, Failure.INVALID_ARGUMENT, "the report names an unknown group or has no voters");
    }
    List<ReportVoters> reports = new ArrayList<>(state.getReportsList());
    Optional<ReportVoters> last =
        reports.stream().filter(each -> each.getLineage() == report.getLineage()).findFirst();
    if (last.isPresent() && !isLater(report, last.get())) {
      return MetadataTransition.refused(
          state,
          Failure.NOT_LEADER,
          "a later report of the group's voters has already been applied");
    }
    last.ifPresent(reports::remove);
    reports.add(report.toBuilder().clearVoters().clearPeers().build());
    List<String> voters = voters(new ClusterState(state), report);
    settle(group.get(), voters);
    if (voters.size() < report.getVotersCount() && group.get().getNextReplicasCount() == 0) {
      // The move is not over until the leader has removed the lost disk from the voters.
      group.get().addAllPlannedReplicas(voters).addAllNextReplicas(voters);
    }
    return MetadataTransition.done(after.clearReports().addAllReports(reports).build());
  }

  /** Returns the reported voters, excluding those whose peer ID refers to a lost disk. */
  private static List<String> voters(ClusterState state, ReportVoters report) {
    return report.getPeersCount() == 0 || !state.supports(Feature.REJOIN)
        ? report.getVotersList()
        : report.getVotersList().stream()
            .filter(id ->
                state
                    .node(id)
                    .filter(node -> report.getPeersList().contains(ClusterState.peerId(node)))
                    .isPresent())
            .toList();
  }

  private static boolean isLater(ReportVoters report, ReportVoters last) {
    int terms = Long.compareUnsigned(report.getTerm(), last.getTerm());
    return terms > 0
        || (terms == 0 && Long.compareUnsigned(report.getNumber(), last.getNumber()) > 0);
  }

  /** Records the reported voters as the replicas, and sets the next voters from the plan. */
  private static void settle(Shard.Builder group, List<String> voters) {
    // Take the preference order from the plan, because Raft's voters are unordered.
    List<String> replicas =
        Stream.of(
                group.getPlannedReplicasList(),
                group.getNextReplicasList(),
                group.getReplicasList())
            .filter(nodes -> isSame(nodes, voters))
            .map(List::copyOf)
            .findFirst()
            .orElse(voters);
    List<String> planned = List.copyOf(group.getPlannedReplicasList());
    group.clearReplicas().addAllReplicas(replicas).clearNextReplicas();
    if (isSame(planned, voters)) {
      group.clearPlannedReplicas();
    } else {
      group.addAllNextReplicas(planned);
    }
  }

  static boolean isSame(List<String> nodes, List<String> others) {
    return nodes.size() == others.size() && new HashSet<>(nodes).equals(new HashSet<>(others));
  }

  /** Returns the shards, and the metadata group if the state records it. */
  static Stream<Shard.Builder> groups(ClusterMetadata.Builder state) {
    Stream<Shard.Builder> shards = state.getShardsBuilderList().stream();
    return state.hasMetadataGroup()
        ? Stream.concat(shards, Stream.of(state.getMetadataGroupBuilder()))
        : shards;
  }

  static MetadataResult remove(ClusterMetadata state, RemoveNodeRequest request) {
    String id = request.getId();
    if (state.getNodesList().stream().noneMatch(node -> node.getId().equals(id))) {
      return MetadataTransition.refused(
          state, Failure.INVALID_ARGUMENT, ClusterState.unknownNode(id, state.getNodesList()));
    }
    if (new ClusterState(state).holdsAnything(id) || FoundingVoters.include(state, id)) {
      return MetadataTransition.refused(
          state,
          Failure.INVALID_ARGUMENT,
          "node '%s' still holds replicas; drain it first (kv admin node drain %s)"
              .formatted(id, id));
    }
    List<Node> left =
        state.getNodesList().stream().filter(node -> !node.getId().equals(id)).toList();
    return MetadataTransition.done(
        MetadataTransition.nextEpoch(state).clearNodes().addAllNodes(left).build());
  }
}
