package io.capstan.server.strong.shard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.strong.raft.RaftCluster;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.testing.Await;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplayReadinessTest {
  @Test
  void aFollowerIsNotReadyUntilItHasReplayedItsLog(@TempDir Path directory) {
    try (RaftCluster cluster = new RaftCluster(directory).withStableLeader().startAll()) {
      cluster.submit("first");
      RaftCluster.Node node = cluster.awaitFollower();
      Await.until("it has the entry", () -> node.disk.entries().size() == 1);
      cluster.stop(node.spec.nodeId());
      node.disk.loseAllAfter(0);
      node.disk.hold();
      RaftGroup group = cluster.start(node.spec.nodeId()).group();
      try {
        group.regainLog();
        cluster.submit("second");
        Await.until("it knows its leader", () -> !group.leaderNodeId().isEmpty());
        String reason = LocalShards.notReady(group).orElse("ready");
        assertTrue(reason.startsWith("is catching up"), reason);
      } finally {
        node.disk.release();
      }
      Await.until("it is ready", () -> LocalShards.notReady(group).isEmpty());
      assertEquals(List.of("first"), node.disk.entries().subList(0, 1));
    }
  }
}
