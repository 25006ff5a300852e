package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Threads;
import io.capstan.server.strong.raft.transport.RaftTransport;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.ClientInvocationId;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The threads of a round, and the fallbacks for steps that could block. */
@Timeout(60)
class RoundTuningTest implements RaftTransport.Interceptor {
  private final CompletableFuture<Boolean> repaired = new CompletableFuture<>();
  private final Set<String> deliveredOnLoop = ConcurrentHashMap.newKeySet();
  private final Set<String> deliveredOnPool = ConcurrentHashMap.newKeySet();
  private volatile boolean repliedOnWriter;
  private RaftCluster cluster;
  private RaftGroup leader;
  private List<RaftCluster.Node> followers;

  @BeforeEach
  void start(@TempDir Path directory) {
    cluster = new RaftCluster(directory).withStableLeader();
    for (String id : List.of("n1", "n2", "n3")) {
      cluster.node(id).transport = RaftTransport.plaintext().withInterceptor(this);
    }
    cluster.startAll().submit("first");
    leader = cluster.awaitLeader().group();
    followers = cluster.running().filter(node -> !node.group().leads()).toList();
    Await.until(
        "all have applied it",
        () -> followers.stream().noneMatch(node -> node.disk.entries().isEmpty()));
    deliveredOnPool.clear();
  }

  @AfterEach
  void close() {
    repaired.complete(true);
    cluster.close();
  }

  @Override
  public <R> CompletableFuture<R> intercept(
      Object request, Supplier<CompletableFuture<R>> delivery) {
    if (request instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
      (Threads.mayBlock() ? deliveredOnPool : deliveredOnLoop)
          .add(append.getServerRequest().getReplyId().toStringUtf8());
    }
    return delivery
        .get()
        .whenComplete((reply, failure) -> {
          if (Thread.currentThread().getName().contains("SegmentedRaftLogWorker")) {
            repliedOnWriter = true;
          }
        });
  }

  @Test
  void aFollowerNeedsOnlyItsLoopAndItsLogWriterAndRetainsNoReplies() throws IOException {
    Await.until(
        "both take the short path",
        () -> {
          cluster.submit("entry");
          return deliveredOnLoop.size() == 2 && repliedOnWriter;
        });

    var entry = leader.division().getRaftLog().get(leader.applied().index());
    var key = ClientInvocationId.valueOf(entry.getStateMachineLogEntry());
    cluster
        .running()
        .forEach(node -> assertNull(node.group().division().getRetryCache().getIfPresent(key)));
  }

  @Test
  void theThreadsThatRatisMayLeakAreFoundByName() {
    assertEquals(1, DivisionThreads.writers(leader.division().getMemberId()).count());
    assertEquals(1, DivisionThreads.evictors(leader.division().getMemberId()).count());
  }

  @Test
  void theTimeOfASyncIsReported() {
    long before = cluster.syncNanos.get();
    cluster.submit("entry");
    assertTrue(cluster.syncNanos.get() > before);
  }

  @Test
  void aLeaderCommitsWithoutItsEventThread() {
    synchronized (leader.division()) { // the event thread needs this lock
      long before = leader.lastEntry().index();
      Await.until(
          "an entry is applied",
          () -> {
            if (leader.durableIndex() == leader.lastEntry().index()) {
              leader.submit(new byte[1]);
            }
            return leader.applied().index() > before;
          });
    }
  }

  @Test
  void anEntryCommitsOnlyOnceAFollowerHasSyncedIt() {
    followers.forEach(node -> node.logDisk = repaired::join);
    var result = leader.submit(new byte[1]);
    long index = leader.lastEntry().index();
    Await.until(
        "only the followers' syncs are missing",
        () ->
            leader.durableIndex() == index
                && followers.stream().allMatch(node -> node.group().lastEntry().index() == index));

    assertEquals(index - 1, leader.division().getRaftLog().getLastCommittedIndex());
    repaired.complete(true);
    assertEquals(2, Await.result(result));
  }

  @Test
  void aLoopDoesNotWaitForTheLogsLock() {
    RaftGroup follower = followers.get(0).group();
    try (var unused = ((RaftLogBase) follower.division().getRaftLog()).writeLock()) {
      assertDeliveredOnPool(follower);
    }
  }

  @Test
  void aLoopDoesNotWaitForTheSyncOfATerm() {
    RaftGroup follower = followers.get(0).group();
    follower.termGate().announce(follower.term() + 1);
    synchronized (follower.division()) {
      assertDeliveredOnPool(follower);
    }

    assertFalse(followers.get(1).group().tryWithoutBlocking(() -> {}));
    Await.until("the leader admits a loop", () -> leader.tryWithoutBlocking(() -> {}));
    leader.termGate().announce(leader.term() + 1);
    assertFalse(leader.tryWithoutBlocking(() -> {}));
  }

  private void assertDeliveredOnPool(RaftGroup follower) {
    assertEquals(2, cluster.submit("entry"));
    Await.until("the append is queued", () -> deliveredOnPool.contains(follower.peerId()));
  }
}
