package io.capstan.server.cluster.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.peer.v1.HelloResponse;
import io.capstan.server.cluster.placement.LeaderLoads.Transfer;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Migration;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class LeaderLoadsTest {
  private long behind;

  @Test
  void leadershipMovesToTheLeastLoadedReplica() {
    assertEquals(
        Optional.of(new Transfer(10, "n3")),
        nextTransfer(List.of(10L, 11L), Map.of("n2", 1, "n3", 0)));
  }

  @Test
  void aTransferThatOnlyReversesTheImbalanceIsSkipped() {
    assertEquals(Optional.empty(), nextTransfer(List.of(10L, 11L), Map.of("n2", 1, "n3", 1)));
  }

  @Test
  void aLaggingReplicaReceivesNoLeadership() {
    behind = 10;
    assertEquals(
        Optional.of(new Transfer(11, "n3")),
        nextTransfer(List.of(10L, 11L), Map.of("n2", 1, "n3", 0)));
  }

  @Test
  void nodesWithUnknownLoadReceiveNoLeadership() {
    assertEquals(Optional.empty(), nextTransfer(List.of(10L, 11L), Map.of("n3", -1)));
  }

  @Test
  void leadershipIsBalancedByNodeWeight() {
    // n4 has weight 200.
    assertEquals(
        Optional.of(new Transfer(12, "n4")), nextTransfer(List.of(11L, 12L), Map.of("n4", 1)));
  }

  @Test
  void sixNodesEndWithOneLeaderEachFromEveryStart() {
    ClusterState state = new ClusterState(ring().build());
    for (int start = 0; start < 729; start++) {
      List<String> leaders = new ArrayList<>();
      for (int shard = 0, digits = start; shard < 6; shard++, digits /= 3) {
        leaders.add(state.shard(shard).getReplicas(digits % 3));
      }
      for (int round = 0; round < 4; round++) {
        for (Node node : state.nodes()) {
          next(state, node.getId(), leaders)
              .ifPresent(hop -> leaders.set((int) hop.lineage(), hop.node()));
        }
      }
      assertEquals(6, Set.copyOf(leaders).size(), start + " ends with " + leaders);
      leaders.forEach(node -> assertEquals(Optional.empty(), next(state, node, leaders)));
    }
  }

  @Test
  void onlyTheShardsOfTheRunningMigrationKeepTheirLeaders() {
    List<String> leaders = List.of("n2", "n2", "n3", "n4", "n5", "n0");
    Migration both = Migration.newBuilder().setSource(0).setTarget(1).build();
    Migration one = Migration.newBuilder().setSource(5).setTarget(0).build();

    assertEquals(
        Optional.empty(),
        next(new ClusterState(ring().addMigrations(both).build()), "n2", leaders));
    assertEquals(
        Optional.of(new Transfer(1, "n1")),
        next(
            new ClusterState(ring().addMigrations(one).addMigrations(both).build()),
            "n2",
            leaders));
  }

  @Test
  void leadersAreBalancedOnlyWithinThePreferredRegion() {
    List<String> leaders = List.of("n2", "n2", "n2", "n4", "n5", "n5");
    ClusterMetadata.Builder metadata = ring().addLeaderRegions("eu");
    metadata.getNodesBuilder(2).setRegion("eu");
    assertEquals(Optional.empty(), next(new ClusterState(metadata.build()), "n2", leaders));
    metadata.getNodesBuilder(4).setRegion("eu");
    assertEquals(
        Optional.of(new Transfer(2, "n4")),
        next(new ClusterState(metadata.build()), "n2", leaders));
  }

  @Test
  void emptyAndRemovedShardsAreNoLoad() {
    ClusterMetadata.Builder metadata = ring().removeShards(2);
    metadata.getShardsBuilder(0).setSlices(0);
    ClusterState state = new ClusterState(metadata.build());

    assertEquals(Optional.empty(), next(state, "n2", List.of("n2", "n2", "n2", "n4", "n5", "n0")));
    assertEquals(
        Optional.of(new Transfer(4, "n0")),
        next(state, "n5", List.of("n0", "n1", "n2", "n4", "n5", "n5")));
  }

  /** Returns six nodes and six shards, of which shard K is on nodes K, K + 1 and K + 2. */
  private static ClusterMetadata.Builder ring() {
    var metadata = ClusterMetadata.newBuilder().setClusterId("demo").setInitialShards(1);
    for (int i = 0; i < 6; i++) {
      metadata.addNodes(node("n" + i, 100));
      metadata.addShards(shard(i, "n" + i, "n" + (i + 1) % 6, "n" + (i + 2) % 6));
    }
    return metadata;
  }

  private static Optional<Transfer> next(ClusterState state, String self, List<String> leaders) {
    Map<String, HelloResponse> hellos = new HashMap<>();
    for (Node node : state.nodes()) {
      List<Long> led = ledBy(node.getId(), leaders);
      hellos.put(
          node.getId(),
          HelloResponse.newBuilder().setLeads(led.size()).addAllLedLineages(led).build());
    }
    return new LeaderLoads(self, state, ledBy(self, leaders), hellos).next((lineage, node) -> true);
  }

  private static List<Long> ledBy(String node, List<String> leaders) {
    return LongStream.range(0, leaders.size())
        .filter(shard -> leaders.get((int) shard).equals(node))
        .boxed()
        .toList();
  }

  /** Returns the next transfer by n1. A count of -1 stands for a peer of an earlier release. */
  private Optional<Transfer> nextTransfer(List<Long> led, Map<String, Integer> leads) {
    ClusterState state =
        new ClusterState(
            ClusterMetadata.newBuilder()
                .setClusterId("demo")
                .addNodes(node("n1", 100))
                .addNodes(node("n2", 100))
                .addNodes(node("n3", 100))
                .addNodes(node("n4", 200))
                .addShards(shard(10, "n1", "n2", "n3"))
                .addShards(shard(11, "n1", "n2", "n3"))
                .addShards(shard(12, "n1", "n3", "n4"))
                .build());
    Map<String, HelloResponse> hellos = new HashMap<>();
    leads.forEach((node, count) -> {
      HelloResponse.Builder hello = HelloResponse.newBuilder();
      hellos.put(node, (count < 0 ? hello : hello.setLeads(count)).build());
    });
    return new LeaderLoads("n1", state, led, hellos).next((lineage, node) -> lineage != behind);
  }

  private static Node node(String id, int weight) {
    return Node.newBuilder().setId(id).setWeight(weight).build();
  }

  private static Shard shard(long lineage, String... replicas) {
    return Shard.newBuilder()
        .setId((int) lineage)
        .setSlices(1)
        .setLineage(lineage)
        .addAllReplicas(List.of(replicas))
        .build();
  }
}
