package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.capstan.server.testing.Await;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Elections that overlap a vote. The tests hold the division's lock, as a vote's sync does. */
@Tag("slow")
@Timeout(120)
class ElectionGuardTest {
  private final Predicate<RaftNetwork.Message> all = Objects::nonNull;

  private final RaftNetwork network = new RaftNetwork();
  private RaftCluster cluster;
  private RaftGroup group;

  @BeforeEach
  void isolateAllNodes(@TempDir Path directory) {
    cluster = new RaftCluster(directory);
    List.of("n1", "n2", "n3").forEach(id -> cluster.node(id).transport = network.transport());
    cluster.startAll().submit("before");
    group = cluster.awaitLeader().group();
    network.drop(message -> !message.from().equals(group.nodeId()));
    network.drop(all);
    Await.until(
        "no node knows a leader",
        () -> cluster.running().allMatch(node -> node.group().leaderNodeId().isEmpty()));
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void anElectionDoesNotOverwriteAConcurrentVote() throws InterruptedException {
    Thread election;
    long term;
    synchronized (group.division()) {
      term = voteForAnotherNode();
      election = campaignUntilBlocked(/* skipPreVote= */ false);
      assertEquals(term, group.term());
      term = voteForAnotherNode();
    }
    election.join();

    assertEquals(term, group.term());
  }

  @Test
  void theWinnerOfAnEarlierTermDoesNotLeadALaterOne() throws InterruptedException {
    Thread election;
    synchronized (group.division()) {
      voteForAnotherNode();
      election = campaignUntilBlocked(/* skipPreVote= */ true);
      voteForAnotherNode();
      // Keeps the next election from failing before the earlier one resumes.
      PrivateMembers.call(role(), "setLeaderElectionPause", true);
      RatisInternals.changeToCandidate(group.division());
    }
    election.join();

    assertFalse(group.division().getInfo().isLeader());
  }

  private long voteForAnotherNode() {
    RatisInternals.grantVote(group.division(), group.term() + 1, RaftPeerId.valueOf("other"));
    return group.term();
  }

  /** Starts an election, and returns its thread once that waits for the division's lock. */
  private Thread campaignUntilBlocked(boolean skipPreVote) {
    RaftServer.Division replica = group.division();
    network.restore(all);
    RatisMember.CHANGE_TO_CANDIDATE.call(replica, skipPreVote);
    Object election = RatisInternals.election(replica);
    Thread thread = (Thread) PrivateMembers.get(Objects.requireNonNull(election), "daemon");
    Await.until(
        "the election waits for the lock",
        () ->
            Stream.of(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, 0))
                .filter(info -> info.getThreadName().equals(thread.getName()))
                .map(ThreadInfo::getLockOwnerName)
                .anyMatch(Thread.currentThread().getName()::equals));
    network.drop(all);
    return thread;
  }

  private Object role() {
    return RatisMember.ROLE.get(group.division());
  }
}
