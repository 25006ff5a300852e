package io.capstan.server.cluster.recovery.online;

import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.peer.v1.SurvivingReplica;
import io.capstan.ring.ShardLayout;
import io.capstan.server.cluster.recovery.MigrationRecovery;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.ConversionTransition;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.server.metadata.SingleNodeRecovery;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Shard;
import java.util.List;
import java.util.Map;

/** The corrections to metadata whose latest changes may have been lost with its majority. Pure. */
final class LaggingMetadata {
  private LaggingMetadata() {}

  /**
   * Skips the numbers that the lost replicas may have issued, adopts the drops and pins that shards
   * have applied, restarts the change feeds, and gives the metadata group its only replica.
   */
  static ClusterState corrected(ClusterState state, Survey survey, long nowMillis) {
    List<AppliedRecord> shards = survey.replicas().map(SurvivingReplica::getRecord).toList();
    ClusterState known =
        new ClusterState(ConversionTransition.withMissedSwaps(state.metadata(), shards, nowMillis));
    for (SurvivingReplica replica : survey.replicas().toList()) {
      known =
          MigrationRecovery.withMissedPins(
              withDrops(known, replica.getRecord()),
              Map.of(replica.getShard(), replica.getRecord().getOwnership()));
    }
    ClusterMetadata.Builder after =
        known.metadata().toBuilder()
            .setEpoch(known.epoch() + SingleNodeRecovery.GAP)
            .setNextIncarnation(known.metadata().getNextIncarnation() + SingleNodeRecovery.GAP)
            .setNextShard(state.nextShard() + ShardLayout.SHARDS_MAX)
            .addAllDropped(unknownKeyspaces(state, survey));
    // The running migration may have been canceled, after which it could never finish otherwise.
    after.getMigrationsBuilderList().stream()
        .limit(1)
        .forEach(running -> running.setCanceled(true));
    long lineage = state.metadataGroup().getLineage();
    Shard group =
        RecoveredPlacement.restart(
            after,
            state.metadataGroup(),
            survey.host(lineage),
            survey.restartPosition(lineage, state));
    return new ClusterState(
        SingleNodeRecovery.afterMetadataLoss(after.setMetadataGroup(group).build()));
  }

  /** Returns the incarnations of the STRONG keyspaces that have rows, but no definition. */
  static List<Integer> unknownKeyspaces(ClusterState state, Survey survey) {
    return survey.reports().values().stream()
        .flatMap(report -> report.getStoredKeyspacesList().stream())
        .filter(incarnation -> !state.wasCreated(incarnation))
        .distinct()
        .toList();
  }

  private static ClusterState withDrops(ClusterState state, AppliedRecord shard) {
    ClusterState after = state;
    for (Keyspace keyspace : state.metadata().getKeyspacesList()) {
      if (shard.getDroppedKeyspacesList().contains(keyspace.getIncarnation())) {
        var drop =
            MetadataCommand.newBuilder()
                .setDropKeyspace(DropKeyspaceRequest.newBuilder().setName(keyspace.getName()));
        after =
            new ClusterState(
                MetadataTransition.apply(after.metadata(), drop.build()).getMetadata());
      }
    }
    return after;
  }
}
