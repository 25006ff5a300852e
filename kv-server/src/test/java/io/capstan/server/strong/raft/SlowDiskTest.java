package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.server.strong.raft.transport.RaftTransport;
import io.capstan.server.testing.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A Raft group whose disks hang or are slow. */
@Tag("slow")
@Timeout(120)
class SlowDiskTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private final CompletableFuture<Boolean> repaired = new CompletableFuture<>();
  private RaftCluster cluster;

  @BeforeEach
  void create(@TempDir Path directory) {
    cluster = new RaftCluster(directory);
  }

  @AfterEach
  void close() {
    repaired.complete(true);
    cluster.running().forEach(node -> node.disk.release());
    cluster.close();
  }

  private RaftCluster.Node startWithStableLeader() {
    cluster.withStableLeader().startAll().submit("before");
    RaftCluster.Node leader = cluster.awaitLeader();
    Await.until(
        "all have applied it", () -> NODES.stream().noneMatch(id -> cluster.entries(id).isEmpty()));
    return leader;
  }

  @Test
  void aLeaderWhoseDiskHangsStepsAsideAndReturns() {
    NODES.forEach(id -> cluster.node(id).settings = RaftSettings.defaults());
    RaftCluster.Node hung = cluster.startAll().awaitLeader();
    hung.logDisk = repaired::join;
    var pending = hung.group().submit(new byte[1]).toCompletableFuture();

    Await.until("it steps aside", () -> hung.stalls.hasSteppedAside() && pending.isDone());
    assertInstanceOf(Integer.class, cluster.submit("during"));
    assertEquals(Failure.NOT_LEADER, Objects.requireNonNull(hung.group().refusal()).failure());
    assertFalse(hung.group().campaigns().mayCampaign());

    repaired.complete(true);
    Await.until("the node returns to service", () -> !hung.stalls.hasSteppedAside());
    Await.until("it catches up", () -> hung.disk.entries().contains("during"));
  }

  @Test
  void aStalledNodeReturnsWhenTheHealthierMajorityIsLost() {
    RaftCluster.Node leader = startWithStableLeader();
    RaftCluster.Node hung = cluster.awaitFollower();
    hung.logDisk = repaired::join;
    Await.until("the idle node steps aside", hung.stalls::hasSteppedAside);

    cluster.stop(leader.spec.nodeId());

    Await.until("the node returns to service", () -> !hung.stalls.hasSteppedAside());
    assertTrue(hung.stalls.isStalled());
    assertFalse(hung.group().campaigns().standsAside());
  }

  @Test
  void theLeaderStaysIfAllDisksStall() {
    RaftCluster.Node leader = startWithStableLeader();
    cluster.running().forEach(node -> node.logDisk = repaired::join);
    var pending = leader.group().submit(new byte[1]).toCompletableFuture();

    Await.until("the stall lasts", () -> leader.stalls.latency().toSeconds() >= 4);
    assertTrue(cluster.running().noneMatch(node -> node.stalls.hasSteppedAside()));
    repaired.complete(true);

    assertEquals(2, pending.join());
  }

  @Test
  void aFollowerThatCannotSyncOrApplyIsNoSuccessor() {
    RaftCluster.Node leader = startWithStableLeader();
    List<RaftCluster.Node> others = cluster.running().filter(node -> node != leader).toList();
    BooleanSupplier hasSuccessor =
        () -> Handover.successor(leader.group().division(), node -> true).isPresent();
    Await.until("there is a successor", hasSuccessor);
    others.get(0).logDisk = repaired::join;
    others.get(1).disk.hold();

    IntStream.range(0, 100).forEach(i -> cluster.submit("entry"));

    Await.until("there is no successor", () -> !hasSuccessor.getAsBoolean());
    others.get(1).disk.release();
    Await.until("there is a successor again", hasSuccessor);
  }

  @Test
  void aLeaderIsElectedIfVotesTakeLongerThanTheElectionTimeout() {
    var slowVotes =
        new RaftTransport.Interceptor() {
          @Override
          public <R> CompletableFuture<R> intercept(
              Object request, Supplier<CompletableFuture<R>> delivery) {
            if (!(request instanceof RequestVoteRequestProto vote) || vote.getPreVote()) {
              return delivery.get();
            }
            String voter =
                RaftPeerSpec.nodeIdOf(vote.getServerRequest().getReplyId().toStringUtf8());
            synchronized (cluster.node(voter).group().division()) { // as during the sync of a vote
              new CompletableFuture<Boolean>()
                  .completeOnTimeout(true, 900, TimeUnit.MILLISECONDS)
                  .join();
            }
            return delivery.get();
          }
        };
    NODES.forEach(
        id -> cluster.node(id).transport = RaftTransport.plaintext().withInterceptor(slowVotes));

    cluster.startAll().awaitLeader();
  }
}
