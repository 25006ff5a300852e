package io.capstan.client.shell.admin.shard;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.Duty;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.ReplicaMove;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ChangeOutcomeTest {
  private final ClusterView cluster = cluster();

  /** n1 holds the shard, and n2 is a spare. */
  private static ClusterView cluster() {
    GetClusterResponse.Builder cluster =
        GetClusterResponse.newBuilder().setClusterId("demo").setClusterIncarnation(1);
    cluster.addNodesBuilder().setId("n1").setDuty(Duty.DUTY_HOLDS).setWeight(100);
    cluster.addNodesBuilder().setId("n2").setWeight(200);
    cluster.addShardsBuilder().addReplicas("n1");
    return new ClusterView(cluster.build());
  }

  @Test
  void aChangeThatWasOverriddenIsNotDone() {
    for (Change.Builder change :
        List.of(
            of("n1").setDuty(Duty.DUTY_LEAVES),
            of("n1").setWeight(50),
            of("n2").setDuty(Duty.DUTY_HOLDS),
            of("gone").setDuty(Duty.DUTY_HOLDS))) {
      CommandFailed failure =
          assertThrows(CommandFailed.class, () -> ChangeOutcome.require(change.build(), cluster));
      assertEquals(Exit.REFUSED, failure.exit());
    }
  }

  @Test
  void aChangeOfASpareIsDoneWithACaveat() {
    Change weight = of("n2").setWeight(200).build();

    assertDoesNotThrow(() -> ChangeOutcome.require(weight, cluster));
    assertTrue(ChangeOutcome.caveat(weight, cluster).orElseThrow().contains("node add n2"));
    assertEquals(Optional.empty(), ChangeOutcome.caveat(of("n1").setWeight(100).build(), cluster));
  }

  @Test
  void anAddedNodeWithoutAShardIsAdvisedToRebalance() {
    var move = ReplicaMove.newBuilder().setTo("n2");
    List<String> added = List.of("n1", "n2");
    String advice =
        ChangeOutcome.withoutStrongData(added, List.of(move.setSlices(9).build()), cluster)
            .orElseThrow();
    assertTrue(advice.matches("n2 will hold no STRONG data.*kv admin shard rebalance"), advice);
    assertEquals(
        Optional.empty(),
        ChangeOutcome.withoutStrongData(added, List.of(move.setShard(0).build()), cluster));
  }

  private static Change.Builder of(String node) {
    return Change.newBuilder().setId(node);
  }
}
