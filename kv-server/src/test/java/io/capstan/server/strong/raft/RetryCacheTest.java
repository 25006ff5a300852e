package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RetryCacheTest {
  @Test
  void theLeaderDoesNotRetainTheOutcomesOfAnsweredEntries(@TempDir Path directory) {
    try (RaftCluster cluster = new RaftCluster(directory)) {
      cluster.startAll();
      for (int i = 0; i < 20; i++) {
        cluster.submit("entry " + i);
      }

      long cached = cluster.awaitLeader().group().division().getRetryCache().getStatistics().size();

      assertTrue(cached < 5, cached + " replies are cached");
    }
  }
}
