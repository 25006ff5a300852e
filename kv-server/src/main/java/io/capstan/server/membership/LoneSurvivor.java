package io.capstan.server.membership;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.session.ClusterIncarnation;
import io.capstan.v1.Duty;
import io.capstan.v1.Node;
import io.capstan.v1.Recovery;
import io.capstan.v1.Shard;
import io.capstan.v1.Slice;

/**
 * The state of a cluster that goes on from one of its nodes alone. It is another cluster than
 * before: it refuses the sessions of that one, which may have seen what is lost.
 */
public final class LoneSurvivor {
  /** Lost nodes may have gone further in these, and old news must not pass for new. */
  private static final int GAP = 1 << 20;

  private LoneSurvivor() {}

  /**
   * What the node is missing.
   *
   * @param self its id
   */
  public static Recovery losses(ClusterState state, String self, long nowMillis) {
    Recovery.Builder losses = Recovery.newBuilder().setNode(self).setTimeMillis(nowMillis);
    state.shards().stream()
        .filter(shard -> !shard.getReplicasList().contains(self))
        .forEach(shard -> losses.addLostShards(shard.getId()));
    long slices =
        state.metadata().getSlicesList().stream()
            .filter(slice -> !slice.getReplicasList().contains(self))
            .count();
    return losses.setLostSlices((int) slices).build();
  }

  /**
   * The state afterwards.
   *
   * @param incarnation that the node's disk will have
   */
  public static ClusterMetadata state(ClusterState before, Recovery recovery, String incarnation) {
    Node self =
        before.node(recovery.getNode()).orElseThrow().toBuilder()
            .setIncarnation(incarnation)
            .setDuty(Duty.DUTY_HOLDS)
            .clearMayRejoin()
            .clearRejoined()
            .build();
    ClusterMetadata.Builder after =
        before.metadata().toBuilder()
            .setEpoch(before.epoch() + GAP)
            .setFormat(MetadataApplier.FORMAT_MAX)
            .setNextIncarnation(before.metadata().getNextIncarnation() + GAP)
            .setIncarnation(ClusterIncarnation.of(incarnation))
            .clearNodes()
            .addNodes(self)
            .clearReports()
            .clearShards()
            .clearSlices()
            .setMetadataGroup(alone(before.metadataGroup(), self))
            .addRecoveries(recovery);
    before.shards().forEach(shard -> after.addShards(alone(shard, self)));
    Slice slice =
        Slice.newBuilder().addReplicas(self.getId()).setChangedEpoch(after.getEpoch()).build();
    before.metadata().getSlicesList().forEach(each -> after.addSlices(slice));
    return after.build();
  }

  private static Shard alone(Shard group, Node self) {
    return group.toBuilder()
        .clearReplicas()
        .addReplicas(self.getId())
        .clearNextReplicas()
        .clearPlannedReplicas()
        .build();
  }
}
