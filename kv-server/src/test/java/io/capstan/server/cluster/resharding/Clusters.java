package io.capstan.server.cluster.resharding;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.ring.Shards;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.Duty;
import io.capstan.v1.Mode;
import io.capstan.v1.Node;
import io.capstan.v1.ShardPolicyState.Activation;
import io.capstan.v1.ShardPolicyState.EarlierClients;

/** Cluster states and requests for the tests of this package. */
final class Clusters {
  private Clusters() {}

  /** Returns a cluster whose shards are all on its first nodes, with a STRONG keyspace "plain". */
  static ClusterState of(int nodes, int zones, int shards, int replication) {
    var metadata =
        ClusterMetadata.newBuilder()
            .setClusterId("test")
            .setIncarnation(1)
            .setEpoch(1)
            .setFormat(9)
            .setNextIncarnation(9)
            .setReplication(replication);
    for (int i = 0; i < nodes; i++) {
      metadata
          .addNodesBuilder()
          .setId("n" + (i + 1))
          .setAddress("n" + (i + 1) + ":1")
          .setZone("z" + i % zones)
          .setWeight(1)
          .setDuty(Duty.DUTY_HOLDS);
    }
    for (int i = 0; i < shards; i++) {
      metadata
          .addShardsBuilder()
          .setId(i)
          .setLineage(i + 1)
          .setFirstSlice(Shards.firstSlice(i, shards))
          .setSlices(Shards.sliceCount(i, shards))
          .addAllReplicas(
              metadata.getNodesList().stream().limit(replication).map(Node::getId).toList());
    }
    metadata
        .getShardPolicyBuilder()
        .setActivation(Activation.ACTIVATION_ON)
        .setEarlierClients(EarlierClients.EARLIER_CLIENTS_NONE);
    metadata.addKeyspacesBuilder().setName("plain").setIncarnation(1).setMode(Mode.MODE_STRONG);
    return new ClusterState(metadata.build());
  }

  /** Returns the state once the request has been carried out. */
  static ClusterState after(ClusterState state, ChangeShardsRequest request) {
    ShardPlan plan = ShardPlanner.plan(state, request);
    return new ClusterState(
        plan.outcome().toBuilder().clearShards().addAllShards(plan.shards()).build());
  }

  static ChangeShardsRequest split(int shard, int at) {
    return ChangeShardsRequest.newBuilder()
        .setSplit(ChangeShardsRequest.Split.newBuilder().setShard(shard).setAtSlice(at))
        .build();
  }

  static ChangeShardsRequest merge(int shard, int other) {
    return ChangeShardsRequest.newBuilder()
        .setMerge(ChangeShardsRequest.Merge.newBuilder().setShard(shard).setOther(other))
        .build();
  }

  static ChangeShardsRequest rebalance(int shards) {
    return ChangeShardsRequest.newBuilder()
        .setRebalance(ChangeShardsRequest.Rebalance.newBuilder().setShards(shards))
        .build();
  }
}
