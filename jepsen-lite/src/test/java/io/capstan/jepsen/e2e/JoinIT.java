package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.measured;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.CommandFailed;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.v1.Level;
import io.capstan.v1.Node;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("slow")
@Tag("membership")
class JoinIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  @RegisterExtension final Lab lab = new Lab();

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void aFourthNodeJoinsAndNodesWithAWrongIdentityAreRefused() throws IOException {
    ProcessCluster cluster = lab.cluster(3, Map.of());
    ServerProcess fourth = cluster.add(cluster.joining("n4"));
    fourth.start();
    cluster.awaitReady();
    everyNodeKnows(cluster, Set.of("n1", "n2", "n3", "n4"));
    refusesDataWithAHint(cluster, fourth);

    fourth.kill();
    fourth.start();
    cluster.awaitReady();
    everyNodeKnows(cluster, Set.of("n1", "n2", "n3", "n4"));
    refusesDataWithAHint(cluster, fourth);

    assertDuplicateNodeIdIsRefused(cluster, fourth);
    assertWrongClusterIdIsRefused(cluster);
    assertReplacedDiskIsRefused(fourth);
    assertReplacedDiskIsRefused(cluster.node("n3"));
    measured("join: a fourth node joined and came back; 4 impostors were refused");
  }

  @Test
  @Timeout(value = 2, unit = TimeUnit.MINUTES)
  void clusterStartupReportsTheInitialNodeThatExited() throws IOException {
    ProcessCluster cluster = lab.planned("taken", 2, Map.of());
    int port = cluster.node("n2").plan().ports().raft();
    try (ServerSocket unused = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      String said = assertThrows(CommandFailed.class, cluster::start).getMessage();
      assertTrue(said != null && said.startsWith("n2 exited with code 1"), said);
    }
  }

  private static void everyNodeKnows(ProcessCluster cluster, Set<String> ids) {
    for (ServerProcess node : cluster.nodes()) {
      try (NodeCalls calls = NodeCalls.to(cluster, node)) {
        Lab.AWAIT.until(
            () -> node.id() + " knows " + ids + ": " + calls.cluster(),
            TIMEOUT,
            () ->
                ids.equals(
                    Set.copyOf(calls.cluster().getNodesList().stream().map(Node::getId).toList())));
      }
    }
  }

  private static void refusesDataWithAHint(ProcessCluster cluster, ServerProcess node) {
    try (NodeCalls calls = NodeCalls.to(cluster, node)) {
      for (Level level : List.of(Level.LEVEL_STRONG, Level.LEVEL_EVENTUAL)) {
        CapstanException refusal =
            NodeCalls.refusal(() -> calls.data().get(NodeCalls.get("strong", "key", level)));
        assertEquals(Failure.NOT_A_REPLICA, refusal.failure(), refusal::toString);
        assertTrue(
            Set.of("n1", "n2", "n3").contains(refusal.error().getTryNode()), refusal::toString);
      }
    }
  }

  @Test
  @Timeout(value = 5, unit = TimeUnit.MINUTES)
  void aNodeStartedBeforeItsSeedLogsThatItWaitsAndThenJoins() {
    ProcessCluster cluster = lab.planned("late", 1, Map.of());
    ServerProcess early = cluster.add(cluster.joining("n2"));
    early.start();
    String waiting =
        "Waiting to join the cluster through [%s]".formatted(cluster.node("n1").address());
    Lab.AWAIT.until(early::console, TIMEOUT, () -> early.console().contains(waiting));

    cluster.start();

    everyNodeKnows(cluster, Set.of("n1", "n2"));
  }

  private static void assertDuplicateNodeIdIsRefused(ProcessCluster cluster, ServerProcess owner) {
    NodePlan elsewhere = cluster.joining("impostor");
    NodePlan plan =
        new NodePlan(owner.id(), elsewhere.ports(), elsewhere.directory(), elsewhere.settings());
    endsWith(
        cluster.outsider(plan),
        "NODE_ID_TAKEN",
        "node id '%s' belongs to the node at %s; the one at %s must use another node-id"
            .formatted(owner.id(), owner.address(), plan.address()));
  }

  private static void assertWrongClusterIdIsRefused(ProcessCluster cluster) {
    NodePlan plan = cluster.joining("n9").with("cluster-id", "another");
    String console = endsWith(cluster.outsider(plan), "belongs to cluster \"");
    assertTrue(console.contains("\"another\"") && console.contains("\"e2e\""), console);
  }

  private static void assertReplacedDiskIsRefused(ServerProcess node) throws IOException {
    node.kill();
    Lab.delete(node.plan().data());
    endsWith(node, "DISK_REPLACED", "came back with disk", "kv admin node rejoin " + node.id());
  }

  /** Starts a process that must exit with the given messages, and returns its output. */
  private static String endsWith(ServerProcess process, String... messages) {
    process.start();
    int exitCode = process.awaitEnd();
    String console = process.console();
    assertEquals(1, exitCode, console);
    for (String message : messages) {
      assertTrue(console.contains(message), () -> "no \"" + message + "\" in:\n" + console);
    }
    return console;
  }
}
