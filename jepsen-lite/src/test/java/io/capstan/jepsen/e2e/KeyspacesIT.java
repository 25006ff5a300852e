package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.measured;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.GetRequest;
import io.capstan.v1.KeyValueGrpc.KeyValueBlockingStub;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("slow")
@Tag("consistency")
@Order(SharedCluster.CLASS_ORDER)
class KeyspacesIT {
  private static final String KEY = "key";
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final Set<Failure> BETWEEN_LEADERS =
      Set.of(Failure.NOT_LEADER, Failure.UNAVAILABLE, Failure.OUTCOME_UNKNOWN);

  @RegisterExtension final Lab lab = new Lab();

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void keyspacesAreCreatedAlteredAndDroppedThroughAnyNode() {
    ProcessCluster cluster = lab.sharedCluster();
    List<NodeCalls> nodes = calls(cluster);
    for (int round = 0; round < nodes.size(); round++) {
      checkLifecycle(cluster, nodes, round);
    }
    assertMisspelledKeyspaceGetsSuggestion(nodes);
    measured("keyspaces: created, altered, described and dropped through each of 3 nodes");
  }

  /** Creates through one node, alters through the next, drops through the third. */
  private static void checkLifecycle(ProcessCluster cluster, List<NodeCalls> nodes, int round) {
    String name = "orders-" + round;
    NodeCalls first = nodes.get(round);
    NodeCalls second = nodes.get((round + 1) % 3);
    NodeCalls third = nodes.get((round + 2) % 3);

    Keyspace created = create(first, name);
    nodes.forEach(node -> awaitDescription(node, name, Optional.of(created)));
    Keyspace altered =
        second
            .admin()
            .alterKeyspace(
                AlterKeyspaceRequest.newBuilder().setName(name).setMaxValueBytes(5).build())
            .getKeyspace();
    assertEquals(5, altered.getOptions().getMaxValueBytes());
    nodes.forEach(node -> awaitDescription(node, name, Optional.of(altered)));
    atTheLeader(cluster, data -> data.put(NodeCalls.put(name, KEY, "12345")));
    assertEquals(
        Failure.LIMIT_EXCEEDED,
        refusalOfTheLeader(cluster, data -> data.put(NodeCalls.put(name, KEY, "123456"))));

    drop(third, name);
    nodes.forEach(node -> awaitDescription(node, name, Optional.empty()));
    assertEquals(
        Failure.KEYSPACE_GONE,
        refusalOfTheLeader(cluster, data -> data.get(stale(created))),
        "a read of the dropped incarnation");
    Keyspace again = create(first, name);
    assertNotEquals(created.getIncarnation(), again.getIncarnation());
    nodes.forEach(node -> awaitDescription(node, name, Optional.of(again)));
    GetRequest read = NodeCalls.get(name, KEY, Level.LEVEL_STRONG);
    assertFalse(
        atTheLeader(cluster, data -> data.get(read)).getResult().getFound(),
        "a row of the dropped keyspace");
    assertEquals(
        Failure.KEYSPACE_GONE,
        refusalOfTheLeader(cluster, data -> data.get(stale(created))),
        "a read of the old incarnation after the keyspace was recreated");
    drop(second, name);
    nodes.forEach(node -> awaitDescription(node, name, Optional.empty()));
  }

  /** Calls the current leader, retrying across leader changes. */
  private static <T> T atTheLeader(ProcessCluster cluster, Function<KeyValueBlockingStub, T> call) {
    List<T> answers = new ArrayList<>();
    Lab.AWAIT.until(
        () -> "a leader answers",
        TIMEOUT,
        () -> {
          try (NodeCalls leader = NodeCalls.to(cluster, Lab.leader(cluster, 0))) {
            return answers.add(call.apply(leader.data()));
          } catch (StatusRuntimeException e) {
            if (!BETWEEN_LEADERS.contains(GrpcErrors.fromStatus(e).failure())) {
              throw e;
            }
            return false;
          }
        });
    return answers.get(0);
  }

  private static Failure refusalOfTheLeader(
      ProcessCluster cluster, Function<KeyValueBlockingStub, Object> call) {
    return NodeCalls.refusal(() -> atTheLeader(cluster, call)).failure();
  }

  private static void assertMisspelledKeyspaceGetsSuggestion(List<NodeCalls> nodes) {
    for (NodeCalls node : nodes) {
      CapstanException refusal =
          NodeCalls.refusal(
              () -> node.data().get(NodeCalls.get("stron", KEY, Level.LEVEL_EVENTUAL)));
      assertEquals(Failure.KEYSPACE_UNKNOWN, refusal.failure());
      assertTrue(
          refusal.error().getMessage().contains("did you mean 'strong'?"), refusal::toString);
    }
  }

  private List<NodeCalls> calls(ProcessCluster cluster) {
    List<NodeCalls> calls = new ArrayList<>();
    for (ServerProcess node : cluster.nodes()) {
      calls.add(lab.closing(NodeCalls.to(cluster, node)));
    }
    return calls;
  }

  private static Keyspace create(NodeCalls node, String name) {
    return node.admin()
        .createKeyspace(
            CreateKeyspaceRequest.newBuilder().setName(name).setMode(Mode.MODE_STRONG).build())
        .getKeyspace();
  }

  private static void drop(NodeCalls node, String name) {
    var unused = node.admin().dropKeyspace(DropKeyspaceRequest.newBuilder().setName(name).build());
  }

  /** Returns a read that names the given incarnation of the keyspace. */
  private static GetRequest stale(Keyspace known) {
    GetRequest.Builder get = NodeCalls.get(known.getName(), KEY, Level.LEVEL_STRONG).toBuilder();
    get.getHeaderBuilder().setKeyspaceIncarnation(known.getIncarnation());
    return get.build();
  }

  private static void awaitDescription(NodeCalls node, String name, Optional<Keyspace> wanted) {
    Lab.AWAIT.until(
        () -> "a node describes " + name + " as " + wanted + ": " + node.cluster(),
        TIMEOUT,
        () ->
            node.cluster().getKeyspacesList().stream()
                .filter(keyspace -> keyspace.getName().equals(name))
                .findFirst()
                .equals(wanted));
  }
}
