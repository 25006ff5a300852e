package io.capstan.server.cluster.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.server.metadata.ClusterState;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class GroupMovesTest {
  @Test
  void onlyAShrinkToAMinorityDependsOnTheLeavingVoters() {
    assertTrue(GroupMoves.dependsOnLeavers(3, 1));
    assertTrue(GroupMoves.dependsOnLeavers(5, 2));
    assertFalse(GroupMoves.dependsOnLeavers(2, 1));
    assertFalse(GroupMoves.dependsOnLeavers(5, 3));
  }

  @Test
  void aMemberThatWasDeclaredLostIsTheFirstVoterToBeRemoved() {
    var metadata = ClusterMetadata.newBuilder();
    List.of("n1", "n2", "n3")
        .forEach(id -> metadata.addNodesBuilder().setId(id).setIncarnation("disk"));
    metadata.addRecoveriesBuilder().addLostDisks("n3.disk");

    assertEquals(
        Optional.of("n3.disk"),
        GroupMoves.lostDisk(
            new ClusterState(metadata.build()), Set.of("n1.disk", "n2.disk", "n3.disk")));
  }
}
