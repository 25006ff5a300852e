package io.capstan.server.metadata;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.ReportVoters;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The configuration with which every replica of a new shard must start (protocols/membership.md
 * R16). Pure.
 *
 * <p>Until a shard's first move, that configuration is its replica list. A rejoin shortens the
 * list, and replicas that started from the shorter list could form a second majority. The rejoin
 * therefore records the original voters as a report of term 0, which the first leader's report
 * replaces.
 */
public final class FoundingVoters {
  private FoundingVoters() {}

  /** Returns the voters of a shard that has never moved, with the disks that they had at first. */
  public static List<Node> of(ClusterState state, Shard shard) {
    ReportVoters record = report(state, shard).filter(FoundingVoters::isRecord).orElse(null);
    if (record == null) {
      return shard.getReplicasList().stream().map(id -> state.node(id).orElseThrow()).toList();
    }
    return IntStream.range(0, record.getVotersCount())
        .mapToObj(i -> voter(state, record.getVoters(i), record.getPeers(i)))
        .toList();
  }

  private static Node voter(ClusterState state, String id, String peerId) {
    return state.node(id).orElseThrow().toBuilder()
        .setIncarnation(peerId.substring(id.length() + 1))
        .build();
  }

  /** Records the voters of the node's shards that have never moved, before the node rejoins. */
  static void preserve(ClusterState state, String node, ClusterMetadata.Builder after) {
    for (Shard shard : state.shards()) {
      if (shard.getReplicasList().contains(node) && report(state, shard).isEmpty()) {
        after
            .addReportsBuilder()
            .setLineage(shard.getLineage())
            .addAllVoters(shard.getReplicasList())
            .addAllPeers(of(state, shard).stream().map(ClusterState::peerId).toList());
      }
    }
  }

  /** Returns true if a record names the node, which must then remain a member. */
  static boolean include(ClusterMetadata state, String node) {
    return state.getReportsList().stream()
        .anyMatch(report -> report.getVotersList().contains(node));
  }

  /** Returns false for a leader's report, which is stored without its voters. */
  static boolean isRecord(ReportVoters report) {
    return report.getVotersCount() > 0;
  }

  private static Optional<ReportVoters> report(ClusterState state, Shard shard) {
    return state.metadata().getReportsList().stream()
        .filter(report -> report.getLineage() == shard.getLineage())
        .findFirst();
  }
}
