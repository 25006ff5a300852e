package io.capstan.server.strong.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class DivergentLogTest {
  /** Just below Ratis's limit on pending entries. */
  private static final int UNCOMMITTED = 60;

  @TempDir Path directory;

  @Test
  void aLongUncommittedSuffixIsFoundInAFewRoundTrips() {
    try (RaftCluster cluster = new RaftCluster(directory).withStableLeader().startAll()) {
      cluster.submit("first");
      RaftCluster.Node deposed = cluster.awaitLeader();
      List<String> others =
          cluster
              .running()
              .filter(node -> node != deposed)
              .map(node -> node.spec.nodeId())
              .toList();
      others.forEach(cluster::stop);
      long committed = deposed.group().lastEntry().index();
      for (int i = 0; i < UNCOMMITTED; i++) {
        var unused = deposed.group().submit("lost".getBytes(UTF_8));
      }
      assertEquals(committed + UNCOMMITTED, deposed.group().lastEntry().index());
      Await.until(
          "the entries are on disk",
          () -> deposed.group().division().getRaftLog().getFlushIndex() == committed + UNCOMMITTED);
      cluster.stop(deposed.spec.nodeId());

      others.forEach(cluster::start);
      for (int i = 0; i <= UNCOMMITTED; i++) {
        cluster.submit("kept");
      }
      // The next leader starts to search at the end of its log.
      others.forEach(cluster::stop);
      others.forEach(cluster::start);
      cluster.submit("last");

      Set<Long> probed = firstIndexesSentUntilCaughtUp(cluster, deposed);

      assertFalse(deposed.disk.entries().contains("lost"));
      assertTrue(probed.size() < UNCOMMITTED / 3, probed::toString);
    }
  }

  private static Set<Long> firstIndexesSentUntilCaughtUp(
      RaftCluster cluster, RaftCluster.Node follower) {
    ReceivedAppends received = ReceivedAppends.of(follower);
    cluster.start(follower.spec.nodeId());
    Await.until("the follower has caught up", () -> follower.disk.entries().contains("last"));
    return Set.copyOf(received.firstIndexes());
  }
}
