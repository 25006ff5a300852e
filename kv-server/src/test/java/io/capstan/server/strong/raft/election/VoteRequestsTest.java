package io.capstan.server.strong.raft.election;

import static io.capstan.server.strong.raft.PlayedVoter.configuration;
import static io.capstan.server.strong.raft.PlayedVoter.entry;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.raft.Disk;
import io.capstan.server.strong.raft.PlayedVoter;
import io.capstan.server.strong.raft.RaftCluster;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.raft.storage.RaftDirectory;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.server.testing.Await;
import io.capstan.transport.UnusedPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The votes of n1, which never stands for election itself, during membership changes. */
class VoteRequestsTest {
  private static final Duration NEVER = Duration.ofMinutes(10);

  @TempDir Path directory;
  private RaftCluster cluster;
  private RaftPeerSpec n1;
  private RaftPeerSpec n2;
  private RaftPeerSpec n3;

  @BeforeEach
  void plan() {
    cluster = new RaftCluster(directory);
    cluster.node("n1").settings =
        cluster.settings().withElections(new RaftSettings.Elections(NEVER, NEVER, NEVER, NEVER));
    n1 = cluster.node("n1").spec;
    n2 = cluster.node("n2").spec;
    n3 = cluster.node("n3").spec;
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void aVoteForAnUnknownCandidateIsExclusiveAndSurvivesARestart() throws IOException {
    cluster.start("n1");
    RaftPeerSpec added = new RaftPeerSpec("n4", "d1", "127.0.0.1:" + UnusedPorts.one());

    assertTrue(votesFor(added, 2, 5));
    cluster.stop("n1");
    cluster.start("n1");

    assertFalse(votesFor(n2, 2, 5));
    assertTrue(votesFor(n2, 3, 5));
    assertFalse(votesFor(added, 3, 5));
    assertFalse(votesFor(added, 2, 5));
  }

  @Test
  void anEmptyNodeGetsNoVoteWithItsOldDiskIdOrANewOne() throws IOException {
    cluster.start("n1");
    try (PlayedVoter leader = new PlayedVoter(n2, n1)) {
      assertTrue(Await.result(leader.appendFirst(1)).getServerReply().getSuccess());
    }
    cluster.stop("n1");
    cluster.start("n1");

    long term = 2;
    for (RaftPeerSpec empty : List.of(n3, new RaftPeerSpec("n3", "d2", n3.raftAddress()))) {
      try (PlayedVoter candidate = new PlayedVoter(empty, n1)) {
        assertFalse(Await.result(candidate.stand(term++)).getServerReply().getSuccess());
      }
    }
    assertTrue(votesFor(n2, term, 0));
  }

  @Test
  void aVoteThatCannotBeStoredIsNotGrantedAndLeavesTheEarlierOne() throws IOException {
    cluster.start("n1");
    assertTrue(votesFor(n2, 2, 5));
    Path log =
        new RaftDirectory(cluster.node("n1").storage, RaftCluster.FINGERPRINT)
            .log(RaftCluster.LINEAGE);
    Path obstacle = Files.createDirectories(log.resolve("raft-meta.tmp/undeletable"));

    try (PlayedVoter candidate = new PlayedVoter(n3, n1)) {
      for (int attempt = 0; attempt < 2; attempt++) {
        var vote = candidate.stand(3, new LogPosition(1, 5));
        boolean granted =
            Await.result(
                vote.handle(
                    (reply, refusal) -> refusal == null && reply.getServerReply().getSuccess()));
        assertFalse(granted);
      }
    }
    assertTrue(cluster.node("n1").group().hasFailed());

    cluster.stop("n1");
    Files.delete(obstacle);
    Files.delete(log.resolve("raft-meta.tmp"));
    cluster.start("n1");
    assertFalse(votesFor(n3, 2, 5));
    assertTrue(votesFor(n3, 3, 5));
  }

  @Test
  void aJoiningReplicaVotesForACandidateThatLacksItsLatestEntries() throws IOException {
    stage(
        configuration(0, List.of(n2, n3), List.of()),
        configuration(1, List.of(n1, n2, n3), List.of(n2, n3)),
        entry(1, 2));

    assertTrue(votesFor(n3, 2, 1));
  }

  @Test
  void aLeavingReplicaIgnoresOnlyTheEntriesSinceItsRemovalBegan() throws IOException {
    stage(
        configuration(0, List.of(n1, n2, n3), List.of()),
        entry(1, 1),
        entry(1, 2),
        configuration(3, List.of(n2, n3), List.of(n1, n2, n3)),
        entry(1, 4));

    assertFalse(votesFor(n3, 2, 1));
    assertTrue(votesFor(n3, 3, 2));
  }

  @Test
  void aReplicaThatLeavesFourVotersIgnoresTheEntriesSinceTheirConfiguration() throws IOException {
    RaftPeerSpec n4 = new RaftPeerSpec("n4", "d1", "127.0.0.1:" + UnusedPorts.one());
    stage(
        configuration(0, List.of(n1, n2, n3), List.of()),
        configuration(1, List.of(n1, n2, n3, n4), List.of(n1, n2, n3)),
        configuration(2, List.of(n1, n2, n3, n4), List.of()),
        entry(1, 3),
        configuration(4, List.of(n2, n3, n4), List.of(n1, n2, n3, n4)),
        entry(1, 5));

    assertFalse(votesFor(n3, 2, 1));
    assertTrue(votesFor(n3, 3, 2));
  }

  @Test
  void aReplicaThatRelease2SwapsOutIgnoresNoEntry() throws IOException {
    RaftPeerSpec added = new RaftPeerSpec("n4", "d1", "127.0.0.1:" + UnusedPorts.one());
    stage(
        configuration(0, List.of(n1, n2, n3), List.of()),
        configuration(1, List.of(added, n2, n3), List.of(n1, n2, n3)),
        entry(1, 2));

    assertFalse(votesFor(n3, 2, 1));
    assertTrue(votesFor(n3, 3, 2));
  }

  @Test
  void aReplicaThatHasDeletedItsLogVotesOnlyOnceItHasThoseEntriesAgain() throws IOException {
    List<LogEntryProto> log =
        List.of(configuration(0, List.of(n1, n2, n3), List.of()), entry(1, 1), entry(1, 2));
    RaftHost host = stage(log.toArray(LogEntryProto[]::new));
    assertEquals(Map.of(), host.closeToLeave(Set.of(RaftCluster.LINEAGE)));
    host.leave(RaftCluster.LINEAGE);
    var unused = host.openToJoin(RaftCluster.LINEAGE);

    send(log.subList(0, 2));
    assertFalse(votesFor(n3, 2, 1));

    send(log);
    assertTrue(votesFor(n3, 3, 2));
  }

  @Test
  void aDeposedLeadersSnapshotNotificationLeavesTheVotersAlone() throws IOException {
    RaftGroup group = cluster.start("n1").group();
    assertTrue(votesFor(n3, 2, 5));

    try (PlayedVoter deposed = new PlayedVoter(n2, n1)) {
      deposed.notifyOfSnapshot(1).handle((reply, refusal) -> true).join();
    }

    assertEquals(3, group.peers().size());
  }

  /** Opens n1 as a new replica, and gives it a log of term 1. */
  private RaftHost stage(LogEntryProto... entries) throws IOException {
    RaftCluster.Node node = cluster.node("n1");
    RaftHost host = cluster.host(node, node.settings, Disk::counter);
    node.host = Optional.of(host);
    host.start();
    var unused = host.openToJoin(RaftCluster.LINEAGE);
    send(List.of(entries));
    return host;
  }

  private void send(List<LogEntryProto> entries) throws IOException {
    try (PlayedVoter leader = new PlayedVoter(n2, n1)) {
      assertTrue(Await.result(leader.stage(entries)).getServerReply().getSuccess());
    }
  }

  private boolean votesFor(RaftPeerSpec candidate, long term, long lastIndex) throws IOException {
    try (PlayedVoter voter = new PlayedVoter(candidate, n1)) {
      return Await.result(voter.stand(term, new LogPosition(1, lastIndex)))
          .getServerReply()
          .getSuccess();
    }
  }
}
