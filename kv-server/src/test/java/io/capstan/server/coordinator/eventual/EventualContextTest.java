package io.capstan.server.coordinator.eventual;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Node;
import io.capstan.v1.Slice;
import java.util.List;
import org.junit.jupiter.api.Test;

class EventualContextTest {
  @Test
  void aCoordinatorAsksItselfFirstAndThenReplicasInItsZone() {
    ClusterMetadata.Builder cluster = ClusterMetadata.newBuilder();
    List<String> nodes = List.of("a1", "b1", "a2", "b2", "c1");
    nodes.forEach(id -> cluster.addNodes(Node.newBuilder().setId(id).setZone(id.substring(0, 1))));
    ClusterState state =
        new ClusterState(cluster.addSlices(Slice.newBuilder().addAllReplicas(nodes)).build());

    assertEquals(
        List.of("b2", "b1", "a1", "a2", "c1"),
        EventualContext.nearestFirst(state, "b2", state.holdersOfSlice(0).read()));
  }
}
