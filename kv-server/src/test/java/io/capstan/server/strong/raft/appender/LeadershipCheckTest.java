package io.capstan.server.strong.raft.appender;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.strong.raft.RaftCluster;
import io.capstan.server.strong.raft.RaftGroup;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LeadershipCheckTest {
  @Test
  void aLeaderWithAMajoritySurvivesTheCheck(@TempDir Path directory) {
    try (RaftCluster cluster = new RaftCluster(directory).withStableLeader()) {
      RaftGroup leader = cluster.startAll().awaitLeader().group();

      leader.appenders().orElseThrow().appenders().get(0).log().checkLeadership();

      assertTrue(leader.leads());
    }
  }
}
