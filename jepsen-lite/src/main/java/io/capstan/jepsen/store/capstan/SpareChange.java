package io.capstan.jepsen.store.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.store.NodeChange;
import io.capstan.ring.ShardLayout;
import io.capstan.v1.GetClusterResponse;
import java.util.List;
import java.util.stream.Stream;

/** A change that moves some or all of a node's replicas to the spare. */
abstract class SpareChange implements NodeChange {
  /** The node id of the spare. */
  static final String SPARE = "spare";

  /**
   * High enough for the spare to fully replace a node whose weight is a quarter of the default.
   * With a lower weight, a single shard would not move.
   */
  static final String SPARE_WEIGHT = "200";

  private static final int DEFAULT_WEIGHT = 100;

  private final CapstanClient client;
  final Members members;
  final String node;

  private SpareChange(CapstanClient client, Members members, String node) {
    this.client = client;
    this.members = members;
    this.node = node;
  }

  @Override
  public boolean isSeen() {
    GetClusterResponse now = client.cluster().toCompletableFuture().join().toProto();
    Stream<List<String>> groups =
        Stream.concat(ShardLayout.of(now).shards().stream(), Stream.of(now.getMetadataGroup()))
            .flatMap(group ->
                Stream.of(
                    group.getReplicasList(),
                    group.getNextReplicasList(),
                    group.getPlannedReplicasList()));
    Stream<List<String>> slices =
        now.getSliceReplicasList().stream()
            .flatMap(slice -> Stream.of(slice.getReplicasList(), slice.getPlannedReplicasList()));
    return Stream.concat(groups, slices).anyMatch(holders -> holders.contains(SPARE));
  }

  @Override
  public String evidence() {
    return "the cluster reports that replicas are moving to the spare";
  }

  static NodeChange drain(CapstanClient client, Members members, String node) {
    return new SpareChange(client, members, node) {
      @Override
      public void begin() {
        members.swap(node, SPARE);
      }

      @Override
      public void end() {
        members.swap(SPARE, node);
      }
    };
  }

  static NodeChange weight(CapstanClient client, Members members, String node) {
    return new SpareChange(client, members, node) {
      @Override
      public void begin() {
        members.change(Members.holds(SPARE), Members.weighs(node, DEFAULT_WEIGHT / 4));
      }

      @Override
      public void end() {
        members.change(Members.leaves(SPARE), Members.weighs(node, DEFAULT_WEIGHT));
      }
    };
  }

  static NodeChange diskLost(
      CapstanClient client, Members members, String node, ProcessCluster cluster) {
    return new SpareChange(client, members, node) {
      @Override
      public void begin() {
        Rejoin.loseDisk(cluster.node(node));
        members.swap(node, SPARE);
      }

      // Removes the node once the spare has its replicas, re-adds it, and moves them back.
      @Override
      public void end() {
        members.remove(node);
        List<String> others =
            cluster.othersThan(node).stream().map(ServerProcess::address).toList();
        NodePlan rejoining =
            cluster
                .node(node)
                .plan()
                .with("initial-nodes", "")
                .with("join", String.join(",", others));
        cluster.add(rejoining).start();
        cluster.awaitReady(node);
        members.swap(SPARE, node);
      }
    };
  }
}
