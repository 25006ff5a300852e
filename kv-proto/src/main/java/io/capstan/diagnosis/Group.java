package io.capstan.diagnosis;

import io.capstan.ring.ShardLayout;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A Raft group with the reports of its replicas.
 *
 * @param serving false for a shard that awaits its first slices or its removal
 * @param reports by node id, without the nodes that did not respond or lack the replica
 */
record Group(String name, Shard placed, boolean serving, Map<String, ShardStatus> reports) {
  /** Returns the shards, followed by the metadata group if the cluster reports its replicas. */
  static List<Group> all(Examination exam) {
    ShardLayout layout = ShardLayout.of(exam.cluster);
    List<Group> groups = new ArrayList<>();
    for (Shard shard : layout.shards()) {
      Map<String, ShardStatus> reports = new TreeMap<>(Words.NATURAL);
      exam.statuses.forEach((node, status) ->
          status.getShardsList().stream()
              .filter(each -> each.getShard() == shard.getId())
              .forEach(each -> reports.put(node, each)));
      groups.add(new Group(Words.shard(shard.getId()), shard, layout.isServing(shard), reports));
    }
    if (exam.cluster.getMetadataGroup().getReplicasCount() > 0) {
      Map<String, ShardStatus> reports = new TreeMap<>(Words.NATURAL);
      exam.nodesWhere(status -> status.hasMetadata())
          .forEach(node -> reports.put(node, exam.status(node).getMetadata()));
      groups.add(new Group(Words.METADATA, exam.cluster.getMetadataGroup(), true, reports));
    }
    return groups;
  }

  boolean isMetadata() {
    return name.equals(Words.METADATA);
  }

  /** Returns the leader in the highest term for which a replica knows one, or an empty string. */
  String leader() {
    return reports.values().stream()
        .filter(report -> !report.getLeader().isEmpty())
        .max(Comparator.comparingLong(ShardStatus::getTerm))
        .map(ShardStatus::getLeader)
        .orElse("");
  }

  /** Returns a node's report, which is empty if there is none. */
  ShardStatus report(String node) {
    return reports.getOrDefault(node, ShardStatus.getDefaultInstance());
  }
}
