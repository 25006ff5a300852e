package io.capstan.server.cluster.recovery.online;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.ReportVoters;
import io.capstan.server.log.LogPosition;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.server.metadata.MovePlan;
import io.capstan.server.metadata.RecoveredRegions;
import io.capstan.server.metadata.RegionCounts;
import io.capstan.server.metadata.SingleNodeRecovery;
import io.capstan.server.metadata.SliceHolders;
import io.capstan.server.strong.raft.storage.LoneVoter;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.Duty;
import io.capstan.v1.Node;
import io.capstan.v1.Recovery;
import io.capstan.v1.Shard;
import io.capstan.v1.Slice;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The placement after a loss. Groups and slices without a majority shrink to their survivors at
 * once. Ordinary moves do the rest, so the others keep their guarantees. Pure.
 */
final class RecoveredPlacement {
  private RecoveredPlacement() {}

  /**
   * Reduces a group to one replica, and rejects reports of its leaders from before the position.
   */
  static Shard restart(ClusterMetadata.Builder state, Shard group, String node, LogPosition from) {
    List<ReportVoters> others =
        state.getReportsList().stream()
            .filter(report -> report.getLineage() != group.getLineage())
            .toList();
    state
        .clearReports()
        .addAllReports(others)
        .addReports(
            ReportVoters.newBuilder()
                .setLineage(group.getLineage())
                .setTerm(from.term() + LoneVoter.TERM_GAP));
    return SingleNodeRecovery.withOnlyReplica(group, node);
  }

  /**
   * Assigns each slice a majority of survivors in the next epoch, and counts those that had none.
   */
  static void shrinkSlices(
      ClusterMetadata.Builder state, Set<String> alive, Recovery.Builder summary) {
    RecoveredRegions.label(state, alive);
    ClusterState labeled = new ClusterState(state.build());
    for (int i = 0; i < state.getSlicesCount(); i++) {
      var holders = new SliceHolders(state.getSlices(i));
      if (holders.written().stream().allMatch(replicas -> Survey.isMajority(replicas, alive))) {
        continue;
      }
      List<String> kept = holders.read();
      if (!Survey.isMajority(kept, alive)) {
        kept =
            holders.all().stream()
                .filter(node -> alive.contains(node) && !holders.awaitRowsAt(node))
                .toList();
        if (kept.isEmpty()) {
          summary.setLostSlices(summary.getLostSlices() + 1);
          kept =
              Stream.concat(holders.all().stream(), alive.stream())
                  .filter(node -> alive.contains(node) && mayHold(labeled, node))
                  .limit(1)
                  .toList();
        } else {
          summary.setMinoritySlices(summary.getMinoritySlices() + 1);
        }
      }
      state.setSlices(
          i, Slice.newBuilder().addAllReplicas(kept).setChangedEpoch(state.getEpoch() + 1));
    }
  }

  /** Returns the next epoch's state, with the moves that drain the lost members. */
  static ClusterMetadata withMoves(
      ClusterState before, ClusterMetadata shrunk, Survey survey, Set<String> lost) {
    ClusterMetadata.Builder labeled = shrunk.toBuilder();
    RecoveredRegions.label(labeled, survey.nodes());
    ClusterState state = new ClusterState(labeled.build());
    List<Change> duties = duties(before, state, lost);
    List<String> holders =
        duties.stream()
            .filter(duty -> duty.getDuty() == Duty.DUTY_HOLDS)
            .map(Change::getId)
            .toList();
    ClusterMetadata recounted = RecoveredRegions.recount(state, holders, survey.nodes());
    MetadataCommand moves = MovePlan.afterLoss(new ClusterState(recounted), duties).command();
    ClusterMetadata.Builder after =
        MetadataTransition.apply(recounted, moves).getMetadata().toBuilder();
    // A lost voter that the metadata does not list is removed only by a move.
    Stream.concat(after.getShardsBuilderList().stream(), Stream.of(after.getMetadataGroupBuilder()))
        .filter(group -> group.getPlannedReplicasCount() == 0 && survey.hasLostVoter(group.build()))
        .forEach(group -> group.addAllPlannedReplicas(List.copyOf(group.getReplicasList())));
    return after.build();
  }

  /**
   * Uses spares as far as the replication factor and the counts of their regions require, and a
   * drained node only as a last resort.
   */
  private static List<Change> duties(ClusterState before, ClusterState shrunk, Set<String> lost) {
    List<Change> changes = new ArrayList<>();
    Map<String, Integer> vacancies = RegionCounts.of(shrunk.metadata().getRegionsList());
    int holders = 0;
    Comparator<Node> holdersFirst =
        Comparator.comparing((Node node) -> !before.holdsShare(node))
            .thenComparingInt(Node::getDutyValue);
    for (Node node : before.nodes().stream().sorted(holdersFirst).toList()) {
      String region = shrunk.regionOf(node.getId());
      boolean needed =
          (node.getDuty() == Duty.DUTY_LEAVES && !before.holdsAnything(node.getId()))
              ? holders == 0
              : holders < before.metadata().getReplication()
                  || vacancies.getOrDefault(region, 0) > 0;
      if (lost.contains(node.getId())) {
        changes.add(Change.newBuilder().setId(node.getId()).setDuty(Duty.DUTY_LEAVES).build());
      } else if (before.holdsShare(node) || (needed && mayHold(shrunk, node.getId()))) {
        changes.add(Change.newBuilder().setId(node.getId()).setDuty(Duty.DUTY_HOLDS).build());
        vacancies.merge(region, -1, Integer::sum);
        holders++;
      } else if (!mayHold(shrunk, node.getId()) && shrunk.holdsAnything(node.getId())) {
        // The spare restarts a shard of which no replica survived, and then hands it over.
        changes.add(Change.newBuilder().setId(node.getId()).setDuty(Duty.DUTY_LEAVES).build());
      }
    }
    return changes;
  }

  private static boolean mayHold(ClusterState state, String node) {
    return !state.hasRegions() || !state.regionOf(node).isEmpty();
  }
}
