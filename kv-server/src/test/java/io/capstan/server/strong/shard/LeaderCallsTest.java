package io.capstan.server.strong.shard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.strong.log.FakeRuntime;
import io.capstan.server.testing.Await;
import io.capstan.server.transport.ReplicaPeers;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Calls from a node without a replica to a shard with two replicas. */
@Timeout(60)
final class LeaderCallsTest {
  private static final Command PREPARE =
      Command.newBuilder().setTransaction(TransactionCommand.newBuilder().setPrepare(true)).build();

  private final FakeRuntime time = new FakeRuntime();
  private final BlockingQueue<Sent> sent = new LinkedBlockingQueue<>();
  private final LeaderCalls calls =
      new LeaderCalls(
          "n9",
          new OneNode()::state,
          shard -> "",
          (shard, command, deadline) -> {
            throw new AssertionError(command);
          },
          new Peers(),
          time.runtime());

  private record Sent(String node, CompletableFuture<ReplicaAnswer> reply) {
    void succeed() {
      reply.complete(ReplicaAnswer.getDefaultInstance());
    }

    void redirectTo(String leader) {
      reply.completeExceptionally(
          CapstanException.of(Failure.NOT_LEADER, "scripted").withTryNode(leader));
    }
  }

  @AfterEach
  void stop() {
    time.close();
  }

  @Test
  void aHungNodeIsBypassedAndNotAskedFirstAgain() throws InterruptedException {
    var call = call();
    Sent hung = sent.take();
    time.advance(Duration.ofSeconds(1));
    sent.take().succeed();
    Await.result(call);
    var unused = call();
    assertNotEquals(hung.node(), sent.take().node());
  }

  @Test
  void aSlowLeaderIsAskedOnceAndItsLateResponseCounts() throws InterruptedException {
    var call = call();
    Sent slow = sent.take();
    time.advance(Duration.ofSeconds(10));
    sent.take().redirectTo(slow.node());
    assertNotEquals(slow.node(), sent.take().node());
    slow.succeed();
    Await.result(call);
  }

  @Test
  void aCallToSilentNodesEndsAtItsDeadline() {
    var call = call();
    time.advance(Duration.ofSeconds(20));
    assertEquals(Failure.UNAVAILABLE, Await.code(call));
  }

  @Test
  void aPrepareDoesNotWaitForAnElection() throws InterruptedException {
    var call = call();
    for (int attempt = 0; attempt < 3; attempt++) {
      Sent next = sent.take();
      time.advance(Duration.ofMillis(200));
      next.redirectTo("");
    }
    assertEquals(Failure.UNAVAILABLE, Await.code(call));
    assertTrue(sent.isEmpty());
  }

  @Test
  void theSharedCacheDirectsACallAndLearnsFromIt() throws InterruptedException {
    calls.cache().confirm(0, "n2");
    var call = call();
    Sent first = sent.take();
    assertEquals("n2", first.node());
    first.redirectTo("n3");
    sent.take().succeed();

    Await.result(call);
    assertEquals("n3", calls.cache().likely(0));
  }

  @Test
  void aSlowCommandDoesNotDivertClientRequestsFromTheLeader() throws InterruptedException {
    calls.cache().confirm(0, "n2");
    var unused = call();
    assertEquals("n2", sent.take().node());
    time.advance(Duration.ofSeconds(1));
    assertNotEquals("n2", sent.take().node());

    assertEquals("n2", calls.cache().likely(0));
  }

  @Test
  void aNodeThatGaveAFinalRefusalIsNotAskedFirstAgain() throws InterruptedException {
    var call = call();
    Sent refused = sent.take();
    refused.reply().completeExceptionally(CapstanException.of(Failure.WRONG_CLUSTER, "scripted"));
    assertEquals(Failure.WRONG_CLUSTER, Await.code(call));

    var unused = call();
    assertNotEquals(refused.node(), sent.take().node());
  }

  private CompletionStage<?> call() {
    return calls.call(0, PREPARE, time.in(Duration.ofSeconds(20)));
  }

  private final class Peers implements ReplicaPeers {
    @Override
    public boolean isReachable(String nodeId) {
      return true;
    }

    @Override
    public CompletionStage<ReplicaAnswer> replicate(String nodeId, ReplicaRequest.Builder request) {
      Sent call = new Sent(nodeId, new CompletableFuture<>());
      sent.add(call);
      return call.reply();
    }

    @Override
    public void close() {}
  }
}
