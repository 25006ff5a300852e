package io.capstan.server.strong.raft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.raft.storage.RaftDirectory;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Replicas that restart with an invalid tail in their logs (raft-log.md R5). */
@Timeout(120)
@Tag("slow")
class LostEntriesTest {
  private static final List<String> ALL = List.of("n1", "n2", "n3");
  private static final List<String> BOTH = List.of("first", "second");

  @TempDir Path directory;
  private RaftCluster cluster;
  private RaftCluster.Node leader;
  private RaftCluster.Node follower;
  private RaftCluster.Node third;

  @BeforeEach
  void commitOneEntry() {
    cluster = new RaftCluster(directory).withStableLeader().startAll();
    cluster.submit("first");
    leader = cluster.awaitLeader();
    follower = cluster.awaitFollower();
    third = cluster.running().filter(node -> node != leader && node != follower).findAny().get();
    awaitEntries(List.of("first"));
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void aReplicaThatLostACommittedEntryHelpsToElectOnlyAReplicaThatHasIt() throws IOException {
    LogPosition behind = third.group().lastEntry();
    loseSecondOnFollower();
    stop(leader);
    RaftGroup group = cluster.start(follower.spec.nodeId()).group();
    try (PlayedVoter candidate = new PlayedVoter(third.spec, follower.spec)) {
      assertFalse(Await.result(candidate.stand(50, behind)).getServerReply().getSuccess());
      assertThrows(CompletionException.class, candidate.startElection()::join);
    }
    assertTrue(String.valueOf(group.catchUpError()).contains("was lost"));

    stop(follower);
    restartAll();
    awaitEntries(BOTH);
    awaitFullVoters();
  }

  @Test
  void theLeaderResendsALostEntryEvenIfTheGroupIsIdleAndAReplicaIsDown() throws IOException {
    loseSecondOnFollower();
    long term = leader.group().term();
    cluster.start(follower.spec.nodeId());
    awaitEntries(BOTH);
    awaitFullVoters();
    assertEquals(term, leader.group().term());
  }

  @Test
  void aReplicaServesNoReadUntilItHasAppliedALostEntryAgain() throws IOException {
    loseSecondOnFollower();
    follower.disk.hold();
    RaftGroup group = cluster.start(follower.spec.nodeId()).group();
    try {
      awaitFullVoters();
      assertNotNull(group.catchUpError());
    } finally {
      follower.disk.release();
    }
    Await.until("the replica serves reads", () -> group.catchUpError() == null);
    assertEquals(BOTH, follower.disk.entries());
  }

  @Test
  void aGroupStartsIfEveryLogEndsInGarbage() throws IOException {
    byte[] garbage = new byte[700];
    Arrays.fill(garbage, (byte) 0x21);
    ALL.forEach(cluster::stop);
    for (String id : ALL) {
      Files.write(openSegment(cluster.node(id)), garbage, StandardOpenOption.APPEND);
    }
    restartAll();
    cluster.submit("second");
    awaitEntries(BOTH);
    awaitFullVoters();
  }

  @Test
  void noReplicaFindsABoundIfACommittedEntrySurvivesNowhere() throws IOException {
    loseSecondOnFollower();
    stop(leader);
    loseSecond(leader);
    RaftNetwork network = new RaftNetwork();
    AtomicInteger questions = new AtomicInteger();
    network.delay(message -> {
      questions.addAndGet(message.from().equals(follower.spec.nodeId()) ? 1 : 0);
      return 0;
    });
    leader.transport = network.transport();
    restartAll();
    Await.until("the follower has asked repeatedly", () -> questions.get() >= 10);
    assertFalse(follower.group().lostEntries().areCoveredBy(TermIndex.valueOf(1000, 1000)));
    assertTrue(cluster.running().allMatch(node -> node.group().leaderNodeId().isEmpty()));
  }

  @Test
  void aMajorityStartsAloneIfItsLogsAreTorn() throws IOException {
    byte[] endWithoutStart = new byte[1500];
    Arrays.fill(endWithoutStart, 1024, 1500, (byte) 0x21);
    ALL.forEach(cluster::stop);
    for (RaftCluster.Node node : List.of(follower, third)) {
      Files.write(openSegment(node), endWithoutStart, StandardOpenOption.APPEND);
      restart(node.spec.nodeId());
    }
    cluster.submit("second");
    awaitEntries(BOTH);
  }

  /** Commits an entry without the third replica, and then corrupts the follower's copy. */
  private void loseSecondOnFollower() throws IOException {
    stop(third);
    cluster.submit("second");
    stop(follower);
    loseSecond(follower);
  }

  private static void loseSecond(RaftCluster.Node node) throws IOException {
    node.disk.loseAllAfter(1);
    byte[] log = Files.readAllBytes(openSegment(node));
    Arrays.fill(log, new String(log, ISO_8859_1).lastIndexOf("second"), log.length, (byte) 0);
    Files.write(openSegment(node), log);
  }

  private void stop(RaftCluster.Node node) {
    cluster.stop(node.spec.nodeId());
  }

  private void restartAll() {
    ALL.forEach(this::restart);
  }

  private void restart(String id) {
    cluster.node(id).settings = cluster.settings();
    cluster.start(id);
  }

  private void awaitEntries(List<String> entries) {
    Await.until(
        "the running replicas have " + entries,
        () -> cluster.running().allMatch(node -> node.disk.entries().equals(entries)));
  }

  private void awaitFullVoters() {
    Await.until(
        "no replica is restricted",
        () -> cluster.running().allMatch(node -> node.group().mayLead()));
  }

  private static Path openSegment(RaftCluster.Node node) throws IOException {
    Path log = new RaftDirectory(node.storage, RaftCluster.FINGERPRINT).log(RaftCluster.LINEAGE);
    try (Stream<Path> files = Files.list(log)) {
      return files.filter(file -> file.toString().contains("log_inprogress_")).findAny().get();
    }
  }
}
