package io.capstan.server.rebalance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.peer.v1.HelloResponse;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.rebalance.LeaderBalance.Transfer;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LeaderBalanceTest {
  private long behind;

  @Test
  void aShardGoesToTheReplicaThatLeadsLeast() {
    assertEquals(
        Optional.of(new Transfer(10, "n3")), gift(List.of(10L, 11L), Map.of("n2", 1, "n3", 0)));
  }

  @Test
  void nobodyGetsMoreThanIsLeft() {
    assertEquals(Optional.empty(), gift(List.of(10L, 11L), Map.of("n2", 1, "n3", 1)));
  }

  @Test
  void aReplicaThatIsStillCopyingTheShardGetsNothing() {
    behind = 10;
    assertEquals(
        Optional.of(new Transfer(11, "n3")), gift(List.of(10L, 11L), Map.of("n2", 1, "n3", 0)));
  }

  @Test
  void nodesThatDoNotAnswerOrDoNotTellGetNothing() {
    assertEquals(Optional.empty(), gift(List.of(10L, 11L), Map.of("n3", -1)));
  }

  @Test
  void aNodeOfTwiceTheWeightLeadsTwiceAsMuch() {
    // n4 has weight 200.
    assertEquals(Optional.of(new Transfer(12, "n4")), gift(List.of(11L, 12L), Map.of("n4", 1)));
  }

  /** What n1 gives away that leads these; -1: an answer of an earlier release. */
  private Optional<Transfer> gift(List<Long> led, Map<String, Integer> leads) {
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
    leads.forEach(
        (node, count) -> {
          HelloResponse.Builder hello = HelloResponse.newBuilder();
          hellos.put(node, (count < 0 ? hello : hello.setLeads(count)).build());
        });
    return LeaderBalance.gift("n1", state, led, hellos, (lineage, node) -> lineage != behind);
  }

  private static Node node(String id, int weight) {
    return Node.newBuilder().setId(id).setWeight(weight).build();
  }

  private static Shard shard(long lineage, String... replicas) {
    return Shard.newBuilder().setLineage(lineage).addAllReplicas(List.of(replicas)).build();
  }
}
