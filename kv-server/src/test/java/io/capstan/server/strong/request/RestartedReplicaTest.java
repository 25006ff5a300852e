package io.capstan.server.strong.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.strong.log.ShardSettings;
import io.capstan.server.strong.raft.RaftCluster;
import io.capstan.server.testing.Await;
import io.capstan.v1.Level;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Local reads on a restarted replica (reads.md R13). */
class RestartedReplicaTest {
  private static final List<String> ALL = List.of("n1", "n2", "n3");

  @TempDir Path directory;

  private RaftCluster cluster;

  @BeforeEach
  void start() {
    cluster = new RaftCluster(directory).withStableLeader().startAll();
    // Restarted nodes must elect a leader quickly.
    for (String id : ALL) {
      cluster.node(id).settings = cluster.settings();
    }
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void aReplicaRefusesReadsUntilItRegainsItsPreCrashState() {
    cluster.submit("order paid");
    cluster.submit("account 0");
    Await.until("n1 has both", () -> cluster.entries("n1").size() == 2);
    long had = cluster.node("n1").group().applied().index();
    ALL.forEach(cluster::stop);
    cluster.node("n1").disk.loseAllAfter(1);

    StrongShard alone = shard(cluster.start("n1"));
    for (Level level : List.of(Level.LEVEL_EVENTUAL, Level.LEVEL_SESSION)) {
      CapstanException refusal = Await.failure(read(alone, level));
      assertEquals(Failure.NOT_CAUGHT_UP, refusal.failure(), level::toString);
      assertTrue(refusal.toString().contains("before it restarted"), refusal::toString);
    }
    assertEquals(1, cluster.entries("n1").size(), "the log was not replayed yet");

    cluster.start("n2");
    Await.result(alone.group().awaitApplied(had, cluster.inSeconds(20)));
    assertTrue(Await.result(read(alone, Level.LEVEL_EVENTUAL)).index() >= had);
    assertEquals(List.of("order paid", "account 0"), cluster.entries("n1"));
  }

  @Test
  void aFullyAppliedReplicaServesLocalReadsWithoutAQuorum() {
    cluster.submit("order paid");
    Await.until("n1 has it", () -> cluster.entries("n1").size() == 1);
    ALL.forEach(cluster::stop);

    StrongShard alone = shard(cluster.start("n1"));
    assertEquals(ReadPoint.Path.LOCAL, Await.result(read(alone, Level.LEVEL_EVENTUAL)).path());
  }

  private CompletionStage<ReadPoint> read(StrongShard shard, Level level) {
    return shard.readPoint(level, 0, 0, cluster.inSeconds(10), 1);
  }

  private StrongShard shard(RaftCluster.Node node) {
    return StrongShard.start(
        node.group(),
        cluster.peers(),
        RaftCluster.NO_PROBES,
        RaftCluster.CLUSTER_ID,
        ShardSettings.defaults(),
        cluster.runtime());
  }
}
