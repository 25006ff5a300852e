package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Membership changes that move a group's replicas to other nodes. */
@Tag("slow")
class VoterChangeTest {
  @TempDir Path directory;
  private RaftCluster cluster;

  @BeforeEach
  void start() {
    cluster = new RaftCluster(directory).withStableLeader().startAll();
    for (int i = 0; i < 20; i++) {
      cluster.submit("e" + i);
    }
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void aNewNodeReplacesAStoppedVoter() throws IOException {
    String leader = cluster.awaitLeader().spec.nodeId();
    List<String> others = others(leader);
    cluster.stop(others.get(0));
    cluster.startNewcomer("n4");

    replace(others.get(0));

    // From here on, a majority requires the new node.
    cluster.stop(others.get(1));
    cluster.submit("last");
    Await.until("n4 has all entries", () -> cluster.entries("n4").equals(cluster.entries(leader)));
    assertEquals(21, cluster.entries("n4").size());
  }

  @Test
  void aLeaderCanBeRemovedOnlyAfterALeadershipTransfer() throws IOException {
    RaftCluster.Node leader = cluster.awaitLeader();
    assertThrows(
        IllegalArgumentException.class,
        () -> leader.group().voters().remove(peers("n1", "n2", "n3"), leader.spec.peerId()));
    cluster.startNewcomer("n4");

    Await.until(
        "another one leads",
        () -> {
          leader.group().handOver(node -> true);
          return !leader.group().leads();
        });
    replace(leader.spec.nodeId());
    cluster.stop(leader.spec.nodeId());

    cluster.submit("last");
    Await.until("n4 has all entries", () -> cluster.entries("n4").size() == 21);
  }

  @Test
  void aChangeWithTheWrongExpectedVotersHasNoEffect() throws IOException {
    RaftCluster.Node leader = cluster.awaitLeader();
    cluster.startNewcomer("n4");
    CapstanException refusal =
        Await.failure(leader.group().voters().add(peers("n1", "n4"), cluster.node("n4").spec));
    assertEquals(Failure.OUTCOME_UNKNOWN, refusal.failure());
    assertEquals(3, leader.group().peers().size());
    assertEquals(21, cluster.submit("last"));
  }

  private static List<String> others(String leader) {
    return Stream.of("n1", "n2", "n3").filter(id -> !id.equals(leader)).toList();
  }

  private void replace(String leaving) {
    Voters voters = cluster.awaitLeader().group().voters();
    Await.result(
        voters.add(peers("n1", "n2", "n3"), cluster.node("n4").spec).thenApply(done -> true));
    Await.result(
        voters
            .remove(peers("n1", "n2", "n3", "n4"), cluster.node(leaving).spec.peerId())
            .thenApply(done -> true));
  }

  private Set<String> peers(String... nodes) {
    return Stream.of(nodes).map(id -> cluster.node(id).spec.peerId()).collect(Collectors.toSet());
  }
}
