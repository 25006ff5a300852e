package io.capstan.server.cluster.status;

import io.capstan.server.eventual.slice.EventualStatus;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.strong.migration.Migrations;
import io.capstan.server.strong.raft.GroupStatus;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.shard.LocalShards;
import io.capstan.server.strong.shard.ShardRestore;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.ShardStatus;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The part of a node's status that describes its replicas. Thread-safe. */
public final class ReplicaReport {
  private final LocalShards shards;
  private final ShardRestore restore;
  private final EventualStatus eventual;
  private final RaftHost host;
  private final long metadataLineage;
  private final ReplicaUsage usage;
  private final Migrations migrations;
  private final LongSupplier differences;

  public ReplicaReport(
      LocalShards shards,
      ShardRestore restore,
      EventualStatus eventual,
      RaftHost host,
      long metadataLineage,
      ReplicaUsage usage,
      Migrations migrations,
      LongSupplier differences) {
    this.shards = shards;
    this.restore = restore;
    this.eventual = eventual;
    this.host = host;
    this.metadataLineage = metadataLineage;
    this.usage = usage;
    this.migrations = migrations;
    this.differences = differences;
  }

  /** Returns the bytes received from other nodes in snapshot and slice transfers. */
  public long copiedBytes() {
    return restore.copiedBytes() + eventual.copiedBytes();
  }

  String leader(int shard) {
    return shards.leader(shard);
  }

  void addTo(GetNodeStatusResponse.Builder status, boolean withVoters) {
    status.setCopiedBytes(copiedBytes()).setDifferingReplicas(differences.getAsLong());
    addShards(status, withVoters);
    status.setEventualBytes(eventual.diskBytes());
    eventual.hints().forEach((node, rows) -> status.addHintsBuilder().setNode(node).setRows(rows));
    host.group(metadataLineage)
        .map(RaftGroup::status)
        .map(group -> toShardStatus(0, group, null, "").mergeFrom(voters(group, withVoters)))
        .ifPresent(status::setMetadata);
  }

  /** Adds the indexes of a keyspace, or of all, to the shards that this node leads. */
  void addIndexes(GetNodeStatusResponse.Builder status, ClusterState cluster, String keyspace) {
    for (ShardStatus.Builder shard : status.getShardsBuilderList()) {
      shards
          .find(shard.getShard())
          .filter(local -> isServingLeader(local.log().status()))
          .map(local -> IndexReport.of(local.applier().indexes(), cluster, keyspace))
          .ifPresent(shard::setIndexes);
    }
  }

  private static boolean isServingLeader(GroupStatus group) {
    return group.leader() && group.ready() && group.failure() == null;
  }

  private void addShards(GetNodeStatusResponse.Builder status, boolean withVoters) {
    Map<Integer, Long> copied = restore.progress();
    shards
        .statuses()
        .forEach((shard, group) ->
            status.addShards(
                toShardStatus(shard, group, copied.get(shard), restore.failure(shard))
                    .mergeFrom(voters(group, withVoters))
                    .setRowBytes(usage.diskBytes(shard))
                    .setUsage(usage.of(shard))
                    .setTimeAheadMillis(shards.timeAheadMillis(shard))));
    status
        .getShardsBuilderList()
        .forEach(shard -> migrations.progress(shard.getShard()).ifPresent(shard::setMigration));
  }

  /** Returns the fields that describe a leader's voters, if they are wanted. */
  private ShardStatus voters(GroupStatus group, boolean wanted) {
    var status = ShardStatus.newBuilder();
    if (wanted && group.leader()) {
      host.group(group.lineage())
          .map(RaftGroup::voters)
          .ifPresent(voters ->
              status
                  .addAllVoters(voters.current())
                  .addAllPreviousVoters(voters.previous())
                  .addAllSilentVoters(voters.unresponsive()));
    }
    return status.build();
  }

  private static ShardStatus.Builder toShardStatus(
      int shard, GroupStatus group, @Nullable Long copiedBytes, String copyFailure) {
    var status =
        ShardStatus.newBuilder()
            .setShard(shard)
            .setLeader(group.leaderNodeId())
            .setTerm(group.term())
            .setCommittedIndex(group.committed())
            .setAppliedIndex(group.applied().index())
            .setLogBytes(group.logBytes());
    status.setCopyFailure(CorruptRowException.withoutKey(copyFailure));
    if (copiedBytes != null) {
      status.setCopiedBytes(copiedBytes);
    }
    return group.failure() == null
        ? status
        : status.setFailure(CorruptRowException.withoutKey(group.failure()));
  }
}
