package io.capstan.server.strong.raft;

import io.capstan.server.testing.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Elections that must not wait for Ratis's slower timer, which these tests stop. */
@Tag("slow")
class ElectionTimerTest {
  private final RaftNetwork network = new RaftNetwork();
  private RaftCluster cluster;

  @BeforeEach
  void start(@TempDir Path directory) {
    cluster = new RaftCluster(directory);
    List.of("n1", "n2", "n3").forEach(id -> cluster.node(id).transport = network.transport());
    cluster.startAll().submit("before");
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private void awaitWithoutRatisTimers(String what, BooleanSupplier condition) {
    Await.until(
        what,
        () -> {
          cluster.running().forEach(ElectionTimerTest::stopRatisTimer);
          return condition.getAsBoolean();
        });
  }

  private static void stopRatisTimer(RaftCluster.Node node) {
    Object role = RatisMember.ROLE.get(node.group().division());
    if (((AtomicReference<?>) RatisMember.FOLLOWER.get(role)).get() instanceof Thread timer) {
      timer.interrupt();
    }
  }

  @Test
  void aSilentLeaderIsReplaced() {
    RaftCluster.Node silent = cluster.awaitLeader();
    network.drop(message -> message.from().equals(silent.spec.nodeId()));

    awaitWithoutRatisTimers(
        "another node leads",
        () -> cluster.running().anyMatch(node -> node != silent && node.group().leads()));
  }

  @Test
  void aFormerLeaderCampaignsOnceAMajorityAnswers() {
    RaftGroup leader = cluster.awaitLeader().group();
    network.drop(message ->
        message.kind() == RaftNetwork.Kind.VOTE && !message.from().equals(leader.nodeId()));
    Predicate<RaftNetwork.Message> all = message -> true;
    network.drop(all);
    awaitWithoutRatisTimers("it steps down", () -> !leader.leads());

    network.restore(all);

    awaitWithoutRatisTimers("it leads again", leader::leads);
  }
}
