package io.capstan.server.cluster.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.RegionalCluster;
import io.capstan.v1.Node;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ReplacementsTest {
  @Test
  void onlyASpareInTheSameRegionReplacesANode() {
    ClusterState state = new RegionalCluster("eu us ap").withSpares("us - eu").state;
    Node lost = state.node("n1").orElseThrow();

    assertEquals(state.node("n6"), Replacements.spare(state, Set.of("n4", "n5", "n6"), lost));
    assertEquals(Optional.empty(), Replacements.spare(state, Set.of("n4", "n5"), lost));
  }
}
