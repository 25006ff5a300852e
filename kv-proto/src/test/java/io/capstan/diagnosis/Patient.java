package io.capstan.diagnosis;

import io.capstan.v1.ClusterEvent;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HeldSnapshot;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Node;
import io.capstan.v1.ResourceSample;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardStatus;
import io.capstan.v1.Slice;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** The reports of a healthy cluster, for tests to spoil. n1 to n3 hold all data, and n1 leads. */
final class Patient {
  static final long MINUTE = 60_000;
  static final long NOW = 1_000_000 * MINUTE;
  static final long UPTIME = 60 * MINUTE;

  final GetClusterResponse.Builder cluster = GetClusterResponse.newBuilder();
  final List<HeldSnapshot> snapshots = new ArrayList<>();
  final List<Observations.Consumer> consumers = new ArrayList<>();
  private final Map<Integer, GetNodeStatusResponse.Builder> nodes = new TreeMap<>();

  Patient(int size) {
    List<String> replicas =
        IntStream.rangeClosed(1, Math.min(3, size)).mapToObj(i -> "n" + i).toList();
    cluster
        .addShards(Shard.newBuilder().setId(0).addAllReplicas(replicas))
        .addShards(Shard.newBuilder().setId(1).addAllReplicas(replicas))
        .setMetadataGroup(Shard.newBuilder().addAllReplicas(replicas))
        .addKeyspaces(Keyspace.newBuilder().setName("orders").setMode(Mode.MODE_STRONG));
    IntStream.range(0, 256)
        .forEach(i -> cluster.addSliceReplicas(Slice.newBuilder().addAllReplicas(replicas)));
    for (int i = 1; i <= size; i++) {
      cluster.addNodes(Node.newBuilder().setId("n" + i).setIncarnation("a"));
      nodes.put(i, healthy("n" + i, i <= 3));
    }
  }

  private static GetNodeStatusResponse.Builder healthy(String id, boolean hasReplicas) {
    var status =
        GetNodeStatusResponse.newBuilder()
            .setNodeId(id)
            .setIncarnation("a")
            .setRelease("5")
            .setEpoch(1)
            .setReady(true)
            .setUpgradeFinished(true)
            .setUptimeMillis(UPTIME)
            .setDiskTotalBytes(100L << 30)
            .setDiskFreeBytes(50L << 30)
            .setClockAheadMillis(0)
            .setSlowRequestMicros(1_000_000)
            .addEvents(ClusterEvent.newBuilder().setKind("recovery").setTimeMillis(NOW - UPTIME));
    for (int ago = 20_000; ago > 0; ago -= 5_000) {
      status
          .addResourcesBuilder()
          .setUptimeMillis(UPTIME - ago)
          .setProcessCpu(0.1f)
          .setMachineCpu(0.2f)
          .setHeapMaxBytes(1_000)
          .setHeapBytes(950)
          .setHeapLiveBytes(300)
          .setSyncMicros(2_000);
    }
    if (hasReplicas) {
      var replica = ShardStatus.newBuilder().setLeader("n1").setTerm(3);
      status.setMetadata(replica).addShards(replica).addShards(replica.setShard(1));
    }
    return status;
  }

  GetNodeStatusResponse.Builder node(int number) {
    return nodes.get(number);
  }

  void each(Consumer<GetNodeStatusResponse.Builder> change) {
    nodes.values().forEach(change);
  }

  void samples(int number, Consumer<ResourceSample.Builder> change) {
    node(number).getResourcesBuilderList().forEach(change);
  }

  Patient stop(int number) {
    nodes.remove(number);
    return this;
  }

  Patient withEventualKeyspace() {
    cluster.addKeyspacesBuilder().setName("carts").setMode(Mode.MODE_EVENTUAL);
    return this;
  }

  void loseLeaders() {
    each(node -> {
      node.getMetadataBuilder().clearLeader();
      node.getShardsBuilderList().forEach(ShardStatus.Builder::clearLeader);
    });
  }

  /** Cuts the links from one node to others, in that direction. */
  void cut(int from, int... to) {
    IntStream.of(to).forEach(peer -> node(from).addUnreachable("n" + peer));
  }

  Diagnosis diagnose() {
    var statuses = nodes.values().stream().map(GetNodeStatusResponse.Builder::build).toList();
    return Diagnosis.of(new Observations(cluster.build(), statuses, NOW, snapshots, consumers));
  }
}
