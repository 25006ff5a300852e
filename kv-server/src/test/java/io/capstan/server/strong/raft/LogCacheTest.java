package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.raft.host.GroupSpec;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogCacheTest {
  private static final int BUDGET = 2 << 20;

  private static RaftSettings.Log limits() {
    RaftSettings.Log log = RaftSettings.Log.defaults();
    return new RaftSettings.Log(
        log.entryBytesMax(),
        log.preallocatedBytes(),
        log.cachedSegmentsMax(),
        log.cachedBytesMax(),
        log.replayed(),
        log.kept(),
        BUDGET,
        log.budget());
  }

  @Test
  @Tag("slow")
  void theCacheShrinksAsGroupsAreAddedAndAVoterCatchesUpFromDisk(@TempDir Path directory)
      throws IOException {
    try (RaftCluster cluster = new RaftCluster(directory)) {
      for (String id : List.of("n1", "n2")) {
        cluster.node(id).settings = RaftSettings.defaults().withLog(limits());
        cluster.start(id);
      }
      RaftCluster.Node leader = cluster.awaitLeader();
      for (long lineage = 100; lineage < 103; lineage++) {
        RaftGroup added =
            leader.host.orElseThrow().open(new GroupSpec(lineage, List.of(leader.spec)));
        Await.until("the new group serves", added::leads);
      }

      IntStream.range(0, 100).forEach(i -> cluster.submit("x".repeat(30_000)));

      LogCache cache = new LogCache(leader.group());
      Await.until("the cache fits its share", () -> cache.bytes() <= BUDGET / 2 / 4);
      cluster.start("n3");
      Await.until(
          "the voter catches up", () -> cluster.entries("n3").equals(leader.disk.entries()));
    }
  }

  @Test
  @Tag("slow")
  void aBacklogAndAReplayDoNotStayOnTheHeap(@TempDir Path directory) {
    try (RaftCluster cluster = new RaftCluster(directory).withStableLeader()) {
      for (String id : List.of("n1", "n2", "n3")) {
        cluster.node(id).settings = cluster.node(id).settings.withLog(limits());
      }
      RaftCluster.Node leader = cluster.startAll().awaitLeader();
      RaftCluster.Node follower = cluster.awaitFollower();
      follower.disk.hold();
      try {
        IntStream.range(0, 60).forEach(i -> cluster.submit("x".repeat(200_000)));
        Await.until(
            "the log arrives",
            () -> follower.group().lastEntry().equals(leader.group().lastEntry()));
        Object contexts = RatisMember.TRANSACTIONS.get(follower.group().division());
        assertEquals(0, ((Map<?, ?>) RatisMember.CONTEXTS.get(contexts)).size());
        awaitSmallCache(follower);
      } finally {
        follower.disk.release();
      }

      cluster.stop(follower.spec.nodeId());
      follower.disk.loseAllAfter(1);
      cluster.start(follower.spec.nodeId());
      Await.until(
          "the log is replayed", () -> follower.disk.entries().equals(leader.disk.entries()));
      awaitSmallCache(follower);
    }
  }

  private static void awaitSmallCache(RaftCluster.Node node) {
    LogCache cache = new LogCache(node.group());
    Await.until(
        "two segments at most are cached", () -> cache.bytes() <= 2L * limits().segmentBytesMax());
  }
}
