package io.capstan.server.strong.raft.appender;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.strong.raft.BrokenLog;
import io.capstan.server.strong.raft.RaftCluster;
import io.capstan.server.testing.Await;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Timeout(120)
class AppenderPurgeTest {
  @TempDir Path directory;

  @Test
  void anAppenderSurvivesThePurgeOfTheEntriesThatItReads() {
    try (RaftCluster cluster = new RaftCluster(directory).withStableLeader()) {
      RaftServer.Division leader = leaderWithPurgedLog(cluster);
      FollowerLog appender = anyAppender(cluster);

      assertEquals(Optional.empty(), appender.append(RaftLog.LEAST_VALID_LOG_INDEX, 0));
      assertTrue(appender.append(leader.getRaftLog().getLastCommittedIndex(), 0).isPresent());
    }
  }

  @Test
  void aRequestCommitsOnlyTheEntriesThatItVerifies() {
    try (RaftCluster cluster = new RaftCluster(directory).withStableLeader().startAll()) {
      cluster.submit("first");
      FollowerLog appender = anyAppender(cluster);

      assertEquals(-1, appender.heartbeat(false).getLeaderCommit());
      assertEquals(0, appender.append(0, 0).orElseThrow().getLeaderCommit());
    }
  }

  /**
   * A leader starts from the first index at each attempt to add a new replica.
   *
   * @param reportsPurgedEntry whether the follower reports the last entry that the leader purged
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFollowerWhoseLogReachesTheLeadersNeedsNoSnapshot(boolean reportsPurgedEntry) {
    try (RaftCluster cluster = new RaftCluster(directory).withStableLeader().startAll()) {
      cluster.submit("first");
      RaftCluster.Node previous = cluster.awaitLeader();
      Await.until(
          "a new term closes the first segment",
          () -> {
            previous.group().handOver(node -> true);
            return !previous.group().leads();
          });
      cluster.submit("second");
      cluster.submit("third");
      Await.until(
          "all have applied the entries",
          () -> cluster.running().allMatch(node -> node.disk.entries().size() == 3));
      RaftServer.Division leader = purged(cluster);
      if (reportsPurgedEntry) {
        long lastPurged = leader.getRaftLog().getStartIndex() - 1;
        cluster
            .running()
            .forEach(node -> node.group().division().getRaftLog().updateSnapshotIndex(lastPurged));
      }

      anyAppender(cluster).getFollower().setNextIndex(RaftLog.LEAST_VALID_LOG_INDEX);
      cluster.submit("fourth");

      Await.until(
          "all have applied the last entry",
          () -> cluster.running().allMatch(node -> node.disk.entries().size() == 4));
      assertTrue(cluster.running().allMatch(node -> node.group().snapshotSource().isEmpty()));
    }
  }

  private static FollowerLog anyAppender(RaftCluster cluster) {
    return cluster.awaitLeader().group().appenders().orElseThrow().appenders().get(0).log();
  }

  private static RaftServer.Division leaderWithPurgedLog(RaftCluster cluster) {
    cluster.startAll().submit("first");
    // A new term closes the first segment, and only closed segments are purged.
    cluster.running().toList().forEach(node -> cluster.stop(node.spec.nodeId()));
    cluster.startAll().submit("second");
    cluster.submit("third");
    return purged(cluster);
  }

  private static RaftServer.Division purged(RaftCluster cluster) {
    RaftServer.Division leader = BrokenLog.division(cluster.awaitLeader().group());
    RaftLog log = leader.getRaftLog();
    Await.result(log.purge(log.getLastCommittedIndex()));
    Await.until("the first entry is purged", () -> log.getStartIndex() > 0);
    return leader;
  }
}
