package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.testing.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Leader failover in a group whose election timeouts are too long to trigger it. */
@Tag("slow")
class FailoverTest {
  @TempDir Path directory;

  private final RaftNetwork network = new RaftNetwork();
  private RaftCluster cluster;

  @BeforeEach
  void start() {
    cluster = new RaftCluster(directory);
    RaftSettings longTimeouts =
        cluster
            .settings()
            .withElections(
                new RaftSettings.Elections(
                    Duration.ofMillis(300),
                    Duration.ofHours(1),
                    // All nodes must be up by then, because a failed election is retried very late.
                    Duration.ofMillis(600),
                    Duration.ofMillis(1800)));
    for (String id : List.of("n1", "n2", "n3")) {
      cluster.node(id).settings = longTimeouts;
      cluster.node(id).transport = network.transport();
    }
    cluster.startAll();
    cluster.submit("before");
    Await.until(
        "all roles are stable",
        () -> cluster.running().allMatch(node -> isSettled(node.group().division())));
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private static boolean isSettled(RaftServer.Division replica) {
    return replica.getInfo().getLeaderId() != null && Candidacy.hasStableRole(replica);
  }

  private Stream<RaftServer.Division> followers() {
    RaftCluster.Node leader = cluster.awaitLeader();
    return cluster.running().filter(node -> node != leader).map(node -> node.group().division());
  }

  @Test
  void aRejectedCandidateMakesTheLongerLogCampaignIfTheLeaderIsSilent() {
    RaftCluster.Node leader = cluster.awaitLeader();
    List<RaftCluster.Node> others = cluster.running().filter(node -> node != leader).toList();
    RaftGroup behind = others.get(0).group();
    RaftGroup ahead = others.get(1).group();
    network.drop(message ->
        message.kind() == RaftNetwork.Kind.APPEND && message.to().equals(behind.nodeId()));
    cluster.submit("only on one follower");
    String silent = leader.spec.nodeId();
    network.drop(message -> message.from().equals(silent) || message.to().equals(silent));
    long term = ahead.term();

    Await.until(
        "the longer log is elected",
        () -> {
          Candidacy.startElection(behind.division(), term);
          return ahead.division().getInfo().isLeader();
        });
  }

  @Test
  void aLeaderThatIsGoneIsReplacedWithoutWaitingForATimeout() {
    String first = cluster.awaitLeader().spec.nodeId();
    cluster.stop(first);
    assertEquals(2, cluster.submit("after"));
    assertNotEquals(first, cluster.awaitLeader().spec.nodeId());
  }

  @Test
  void aSpuriousElectionDoesNotDeposeTheLeader() {
    RaftCluster.Node leader = cluster.awaitLeader();
    long term = leader.group().term();
    RaftServer.Division mistaken = followers().findFirst().orElseThrow();
    Candidacy.startElection(mistaken, term);
    Await.until("the candidate is a follower again", () -> leads(leader, mistaken));
    assertEquals(2, cluster.submit("after"));
    assertTrue(leader.group().leads(term));
  }

  private static boolean leads(RaftCluster.Node leader, RaftServer.Division follower) {
    RaftPeerId known = follower.getInfo().getLeaderId();
    return follower.getInfo().isFollower()
        && known != null
        && known.toString().equals(leader.spec.peerId());
  }

  @Test
  void aLeaderHandsOverBeforeItStops() {
    RaftCluster.Node first = cluster.awaitLeader();
    first.host.orElseThrow().handOver(node -> 0);
    assertNotEquals(first, cluster.awaitLeader());
    assertEquals(2, cluster.submit("after"));
  }

  @Test
  void aLeaderHandsOverToTheBestRankedFollower() {
    RaftGroup leader = cluster.awaitLeader().group();
    String best = leader.nodeId().equals("n3") ? "n2" : "n3";
    Await.until("it is up to date", () -> leader.isCurrent(best));
    leader.handOver(node -> true, node -> node.equals(best) ? 0 : 1);
    assertEquals(best, cluster.awaitLeader().spec.nodeId());
  }

  @Test
  void aFollowerThatOnlyReceivesReachesNoMajority() {
    RaftGroup leader = cluster.awaitLeader().group();
    String follower = cluster.awaitFollower().spec.nodeId();
    assertTrue(Await.result(Handover.reachesMajority(leader, follower)));
    network.drop(
        message -> message.kind() == RaftNetwork.Kind.VOTE && message.from().equals(follower));
    assertFalse(Await.result(Handover.reachesMajority(leader, follower)));
  }

  @Test
  void simultaneousDistantCandidatesDoNotSplitTheVote() {
    RaftGroup silent = cluster.awaitLeader().group();
    long term = silent.term();
    List<RaftServer.Division> rivals = followers().toList();
    Await.until(
        "the logs are equal",
        () ->
            cluster
                .running()
                .allMatch(node -> node.group().lastEntry().equals(silent.lastEntry())));
    network.drop(
        message -> message.from().equals(silent.nodeId()) || message.to().equals(silent.nodeId()));
    network.delayRoundTrips(Duration.ofSeconds(1));
    rivals.forEach(
        rival -> Await.until("it campaigns", () -> Candidacy.startElection(rival, term)));
    Await.until(
        "one wins the next term",
        () -> cluster.running().anyMatch(node -> node.group().leads(term + 1)));
  }

  @Test
  void aLeaderWithoutFollowersStillStops() {
    RaftCluster.Node leader = cluster.awaitLeader();
    cluster.running().filter(node -> node != leader).toList().stream()
        .map(node -> node.spec.nodeId())
        .forEach(cluster::stop);
    RaftGroup group = leader.group();
    leader.host.orElseThrow().handOver(node -> 0);
    assertFalse(group.isClosed());
    cluster.stop(leader.spec.nodeId());
    assertTrue(group.isClosed());
  }
}
