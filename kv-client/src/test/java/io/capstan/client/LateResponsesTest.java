package io.capstan.client;

import static io.capstan.client.Outcomes.bytes;
import static io.capstan.client.Outcomes.done;
import static io.capstan.client.Outcomes.failed;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.error.Failure;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Calls whose first attempt outlasts the hedge delay. The leader is n1. */
final class LateResponsesTest {
  private static final Duration DEADLINE = Duration.ofMinutes(10);

  private final ManualTime time = new ManualTime();
  private final CompletableFuture<Behaviour> lateResponse = new CompletableFuture<>();
  private FakeCluster cluster;
  private CapstanClient client;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(1);
    client = time.open(cluster.client().deadline(DEADLINE).prefer("n1"));
    cluster
        .node(1)
        .next((item, link) -> {
          var unused = lateResponse.thenAccept(late -> late.handle(item, link));
        });
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void aSlowLeaderReceivesAWriteOnceWithTheWholeDeadline() throws Exception {
    var write = overduePut();
    time.runUntil(() -> write.isDone() || cluster.node(3).receivedCount() >= 3);
    lateResponse.complete(Behaviour.honest());
    time.sweep();
    done(write);
    assertEquals(1, cluster.node(1).receivedCount());
    assertTrue(
        cluster.node(1).received().getHeader().getDeadlineMillis() > DEADLINE.toMillis() - 100);
  }

  @Test
  void aLateResponseCountsWhileAnotherAttemptIsInFlight() throws Exception {
    cluster.node(2).always(Behaviour.silent());
    var write = overduePut();
    lateResponse.complete(Behaviour.honest());
    time.sweep();
    done(write);
  }

  @Test
  void aRefusedHedgeDoesNotEndAWriteThatMayStillSucceed() throws Exception {
    cluster.node(2).always(Behaviour.refuse(Failure.DISK_FULL));
    var write = overduePut();
    lateResponse.complete(Behaviour.honest());
    time.sweep();
    done(write);
  }

  @Test
  void aRefusedHedgeLeavesAnUnansweredWriteUnknown() throws Exception {
    cluster.node(2).always(Behaviour.refuse(Failure.DISK_FULL));
    var write = overduePut();
    time.advance(DEADLINE);
    assertEquals(Failure.OUTCOME_UNKNOWN, failed(write).failure());
  }

  @Test
  void aLateRefusalIsDefiniteIfAllOtherAttemptsWereRefused() throws Exception {
    var write = overduePut();
    lateResponse.complete(Behaviour.refuse(Failure.DISK_FULL));
    time.runUntil(write::isDone);
    assertEquals(Failure.DISK_FULL, failed(write).failure());
  }

  @Test
  void aLateRefusalIsNotReportedWhileAHedgeMayApply() throws Exception {
    cluster.node(2).always(Behaviour.silent());
    var write = overduePut();
    lateResponse.complete(Behaviour.refuse(Failure.DISK_FULL));
    time.advance(DEADLINE);
    time.sweep(); // the first sweep handled the refusal
    assertEquals(Failure.OUTCOME_UNKNOWN, failed(write).failure());
  }

  @Test
  void anOverdueWriteIsSentAgainWhenItsStreamBreaksAndAppliesOnce() throws Exception {
    var write = overduePut();
    lateResponse.complete(Behaviour.applyThenBreakStream());
    time.runUntil(write::isDone);
    done(write);
    assertEquals(2, cluster.index(), "one session and one write");
  }

  @Test
  void aWriteReachesTheNewLeaderAlthoughTheOldOneNeverResponds() throws Exception {
    var write = overduePut();
    cluster.leaderIs("n2");
    time.runUntil(write::isDone);
    done(write);
    assertEquals(1, cluster.node(1).receivedCount());
  }

  @Test
  void onlyTheFirstStrongReadWaitsForASilentFormerLeader() throws Exception {
    var strong = client.keyspaceAsync("k").with(RequestOptions.DEFAULT.withLevel(Level.STRONG));
    var first = strong.get(bytes("a")).toCompletableFuture();
    cluster.node(1).received();
    cluster.leaderIs("n2");
    time.runUntil(first::isDone);
    done(first);

    done(strong.get(bytes("a")));
    assertEquals(1, cluster.node(1).receivedCount());
  }

  @Test
  void aSessionThatOpensSlowlyIsUsed() throws Exception {
    cluster.node(1).scriptSessions();
    cluster.node(2).scriptSessions();
    var write = overduePut();
    time.advance(Duration.ofSeconds(5));
    time.runUntil(() -> write.isDone() || cluster.node(2).receivedCount() >= 3);
    lateResponse.complete(Behaviour.honest());
    time.sweep();
    done(write);
    assertEquals(2, cluster.node(1).receivedCount(), "one session and one write");
  }

  @Test
  void openingASessionHasTheDeadlineOfTheWriteThatWaitsForIt() throws Exception {
    cluster.node(1).scriptSessions();
    var options = RequestOptions.DEFAULT.withDeadline(Duration.ofSeconds(8));
    var unused = client.keyspaceAsync("k").with(options).put(bytes("a"), bytes("1"));
    assertEquals(7_950, cluster.node(1).received().getHeader().getDeadlineMillis());
  }

  @Test
  void aGetThatIsSlowEverywhereIsSentToEachNodeOnce() throws Exception {
    cluster.node(2).always(Behaviour.silent());
    cluster.node(3).always(Behaviour.silent());
    var read = client.keyspaceAsync("k").get(bytes("a"));
    time.runFor(Duration.ofSeconds(8));
    lateResponse.complete(Behaviour.honest());
    time.sweep();
    done(read);
    for (int node = 1; node <= 3; node++) {
      assertEquals(1, cluster.node(node).receivedCount());
    }
  }

  @Test
  void aLateCrossShardRefusalDoesNotFailTheRetriedBatch() throws Exception {
    cluster.node(2).next(Behaviour.refuse(Failure.CROSS_SHARD));
    List<WriteOp> deletes = List.of(WriteOp.delete(bytes("a")), WriteOp.delete(bytes("b")));
    var write = client.keyspaceAsync("k").batchWrite(deletes).toCompletableFuture();
    time.runUntil(() -> cluster.node(3).receivedCount() > 0);
    lateResponse.complete(Behaviour.refuse(Failure.CROSS_SHARD));
    time.runUntil(write::isDone);
    done(write);
  }

  @Test
  void aWriteThatTheLeaderLostIsSentAgainAfterHalfOfTheDeadline() throws Exception {
    var write = overduePut();
    time.advance(DEADLINE.dividedBy(2));
    done(write);
  }

  @Test
  void aLargeWriteIsRarelyRepeatedWhileTheLeaderHoldsIt() throws Exception {
    cluster.node(1).always(Behaviour.silent());
    var write = putWithin(Duration.ofSeconds(8), new byte[1 << 20]);
    time.runUntil(write::isDone);
    assertEquals(Failure.OUTCOME_UNKNOWN, failed(write).failure());
    assertTrue(cluster.node(1).receivedCount() <= 2);
    assertTrue(cluster.node(2).receivedCount() <= 3, cluster.node(2).receivedCount() + " hedges");
  }

  @Test
  void aLateRefusalLetsAWriteChangeItsExpiredSession() throws Exception {
    cluster.node(2).next(Behaviour.refuse(Failure.SESSION_EXPIRED));
    var write = overduePut();
    assertEquals(1, cluster.index(), "no new session while the first attempt may apply");
    cluster.forgetSessions();
    lateResponse.complete(Behaviour.honest());
    time.runUntil(write::isDone);
    done(write);
    assertEquals(3, cluster.index(), "two sessions and one write");
  }

  private CompletableFuture<?> putWithin(Duration deadline, byte[] value) {
    var options = RequestOptions.DEFAULT.withDeadline(deadline);
    return client.keyspaceAsync("k").with(options).put(bytes("a"), value).toCompletableFuture();
  }

  /** Starts a put, and returns when it has been hedged. */
  private CompletableFuture<?> overduePut() throws InterruptedException {
    var write = client.keyspaceAsync("k").put(bytes("a"), bytes("1")).toCompletableFuture();
    time.advance(Duration.ofSeconds(2));
    cluster.node(2).received();
    return write;
  }
}
