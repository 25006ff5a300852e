package io.capstan.client.shell.local;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Node;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RemovedNodesTest {
  private static final LocalCluster CLUSTER =
      new LocalCluster(
          "ours",
          Instant.EPOCH,
          LocalCluster.layOut(3, LocalNode.HOST, 7400),
          3,
          0,
          LocalCluster.HEAP,
          Map.of());
  private static final LocalNode N1 = CLUSTER.node("n1");
  private static final LocalNode N2 = CLUSTER.node("n2");
  private static final LocalNode N3 = CLUSTER.node("n3");

  @TempDir private Path root;
  private FakeAdmin running = new FakeAdmin();

  @BeforeEach
  void createDataDirectories() throws IOException {
    for (LocalNode node : CLUSTER.nodes()) {
      Files.createDirectories(new ClusterDirectory(root).data(node));
    }
  }

  @AfterEach
  void stop() {
    running.close();
  }

  @Test
  void aStoppedNodeMissingFromTheMemberListCountsAsRemoved() {
    running.answer(cluster("ours", "n1", "n2"));
    assertEquals(Set.of(N3), removedAmong(N3));
    assertEquals(Set.of(N3), removedAmong(N2, N3));
  }

  @Test
  void aNodeWithoutDataDoesNotCountAsRemoved() throws IOException {
    Files.delete(new ClusterDirectory(root).data(N3));
    running.answer(cluster("ours", "n1", "n2"));
    assertEquals(Set.of(), removedAmong(N3));
  }

  @Test
  void theLastKnownMembershipIsUsedWhenNoNodeRuns() {
    running.answer(cluster("ours", "n1", "n2"));
    assertEquals(Set.of(), removedAmong(N1, N2, N3));
    assertEquals(Set.of(N3), removedAmong(N3));
    assertEquals(Set.of(N3), removedAmong(N1, N2, N3));

    running.answer(cluster("ours", "n1", "n2", "n3"));
    assertEquals(Set.of(), removedAmong(N3));
    assertEquals(Set.of(), removedAmong(N1, N2, N3));
  }

  @Test
  void anotherClusterOnTheSamePortsIsIgnored() {
    running.answer(cluster("theirs", "n1"));
    assertEquals(Set.of(), removedAmong(N3));
  }

  private Set<LocalNode> removedAmong(LocalNode... stopped) {
    NodeProbe probe = new NodeProbe(running.channels(), NodeProbe.DEFAULT_TIMEOUT);
    return new RemovedNodes(new ClusterDirectory(root), CLUSTER, probe).among(List.of(stopped));
  }

  private static GetClusterResponse cluster(String id, String... members) {
    var cluster = GetClusterResponse.newBuilder().setClusterId(id);
    for (String member : members) {
      cluster.addNodes(Node.newBuilder().setId(member));
    }
    return cluster.build();
  }
}
