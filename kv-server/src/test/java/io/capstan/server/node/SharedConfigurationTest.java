package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.config.ConfigException;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.GetClusterRequest;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** How a node with the {@code discovery} setting enters a running cluster. */
@Timeout(120)
class SharedConfigurationTest {
  @TempDir Path directory;

  @Test
  void aNodeThatIsNotAnInitialNodeJoins() throws IOException {
    try (var first = new TestNode(directory.resolve("n1"));
        var second = new TestNode(directory.resolve("n2"))) {
      first.start(discovery(first));
      second.start("--node-id=n2", "--initial-nodes=n1=127.0.0.1:" + first.port, discovery(first));
      assertEquals(2, members(second));
    }
  }

  @Test
  void anInitialNodeJoinsADiscoveredClusterInsteadOfFormingAnother() throws IOException {
    try (var first = new TestNode(directory.resolve("n1"));
        var second = new TestNode(directory.resolve("n2"))) {
      first.start();
      second.start("--node-id=n2", "--initial-nodes=n2=127.0.0.1:" + second.port, discovery(first));
      assertEquals(2, members(second));
    }
  }

  @Test
  void bootstrapCanBeDisabledForAnInitialNode() {
    var node = new TestNode(directory);
    assertTrue(node.config(discovery(node)).cluster().mayBootstrap("n1"));
    assertFalse(node.config(discovery(node), "--bootstrap=false").cluster().mayBootstrap("n1"));
  }

  @Test
  void aNodeThatCanNeitherBootstrapNorJoinIsRefused() {
    var node = new TestNode(directory);
    var refusal = assertThrows(ConfigException.class, () -> node.config("--bootstrap=false"));
    assertTrue(refusal.toString().contains("discovery is not set"), refusal::toString);
  }

  private static String discovery(TestNode node) {
    return "--discovery=127.0.0.1:" + node.port;
  }

  private static int members(TestNode node) {
    return node.admin()
        .getCluster(GetClusterRequest.newBuilder().setKnowsSplits(true).build())
        .getNodesCount();
  }
}
