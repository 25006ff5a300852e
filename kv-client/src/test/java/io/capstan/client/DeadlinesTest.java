package io.capstan.client;

import static io.capstan.client.Outcomes.bytes;
import static io.capstan.client.Outcomes.done;
import static io.capstan.client.Outcomes.failed;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests attempt timeouts, hedging and call deadlines on a manual clock. */
final class DeadlinesTest {
  private final ManualTime time = new ManualTime();
  private FakeCluster cluster;
  private CapstanClient client;
  private AsyncKeyspace keyspace;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(1);
    client = time.open(cluster.client().deadline(Duration.ofSeconds(6)).prefer("n2"));
    keyspace = client.keyspaceAsync("k");
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void aReadFailsOverFromAnUnresponsiveNode() throws Exception {
    cluster.node(2).always(Behaviour.silent());
    CompletionStage<?> read = keyspace.get(bytes("a"));
    cluster.node(2).received();
    time.advance(Duration.ofSeconds(2));
    done(read);
    assertEquals(1, cluster.node(3).receivedCount(), "another replica answered");
  }

  @Test
  void aSlowGetIsHedgedToASecondNode() throws Exception {
    cluster.node(2).next(Behaviour.held());
    CompletionStage<?> read = keyspace.get(bytes("a"));
    cluster.node(2).received();
    time.runFor(Duration.ofMillis(400));
    done(read);
    assertEquals(1, cluster.node(3).receivedCount());
    cluster.node(2).answerHeld();
    done(keyspace.get(bytes("a")));
  }

  @Test
  void theFirstAttemptCanSucceedAfterItsHedgesAreRefused() throws Exception {
    cluster.node(1).always(Behaviour.refuse(Failure.UNAVAILABLE));
    cluster.node(2).always(Behaviour.held());
    cluster.node(3).always(Behaviour.refuse(Failure.UNAVAILABLE));
    CompletionStage<?> read = keyspace.get(bytes("a"));
    cluster.node(2).received();
    time.runFor(Duration.ofMillis(400));
    cluster.node(3).received();
    cluster.node(1).received();
    assertFalse(read.toCompletableFuture().isDone());
    cluster.node(2).answerHeld();
    done(read);
  }

  @Test
  void onlyTheLeaderIsAskedForAStrongRead() throws Exception {
    cluster.node(1).always(Behaviour.held());
    var strong = keyspace.with(RequestOptions.DEFAULT.withLevel(Level.STRONG));
    CompletionStage<?> read = strong.get(bytes("a"));
    cluster.node(1).received();
    time.runFor(Duration.ofMillis(400));
    cluster.node(1).answerHeld();
    done(read);
    assertEquals(0, cluster.node(2).receivedCount() + cluster.node(3).receivedCount());
  }

  @Test
  void aNodeThatStaysSilentIsAvoided() throws Exception {
    cluster.node(2).always(Behaviour.silent());
    for (int i = 0; i < 3; i++) {
      CompletionStage<?> read = keyspace.get(bytes("a"));
      cluster.node(2).received();
      time.advance(Duration.ofSeconds(2));
      done(read);
    }
    done(keyspace.get(bytes("a")));
    assertEquals(3, cluster.node(2).receivedCount());
  }

  @Test
  void aWriteThatGetsNoSessionBlamesItsShard() throws Exception {
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).scriptSessions().always(Behaviour.silent());
    }
    // Opening the session takes the longer deadline, so its failure cannot explain the other's.
    var unused = keyspace.put(bytes("a"), bytes("1"));
    cluster.node(1).received();
    CompletionStage<?> write =
        keyspace
            .with(RequestOptions.DEFAULT.withDeadline(Duration.ofSeconds(1)))
            .put(bytes("b"), bytes("1"));
    time.runFor(Duration.ofMillis(1500));
    CapstanException error = failed(write);
    assertEquals(Failure.UNAVAILABLE, error.failure());
    assertTrue(error.getMessage().contains("shard 0 may have no majority"), error.getMessage());
  }

  @Test
  void aRequestWithoutAClusterViewSuggestsConnectingFirst() throws Exception {
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).describesAfter(Duration.ofMinutes(5));
    }
    try (CapstanClient fresh = cluster.client().deadline(Duration.ofMillis(10)).build()) {
      String message = failed(fresh.keyspaceAsync("k").get(bytes("a"))).getMessage();
      assertTrue(message.contains("connect(Duration)"), message);
    }
  }

  @Test
  void aWriteThatConnectsLateSuggestsConnectingFirst() throws Exception {
    String message = errorOfAWriteThatConnectsAfter(Duration.ofSeconds(40));
    assertTrue(message.contains("connect(Duration)"), message);
    assertFalse(message.contains("majority") || message.contains("cluster view"), message);
  }

  @Test
  void aWriteThatConnectsEarlyDoesNotBlameTheConnection() throws Exception {
    String message = errorOfAWriteThatConnectsAfter(Duration.ofSeconds(1));
    assertFalse(message.contains("connect(Duration)") || message.contains("cluster view"), message);
  }

  /** Sends a new client's first write, with a deadline of a minute, to a shard that is silent. */
  private String errorOfAWriteThatConnectsAfter(Duration delay) throws Exception {
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).scriptSessions().always(Behaviour.silent()).doesNotDescribe();
    }
    ManualTime clock = new ManualTime();
    try (CapstanClient fresh =
        cluster.client().deadline(Duration.ofMinutes(1)).ticker(clock).timers(clock).build()) {
      CompletionStage<?> write = fresh.keyspaceAsync("k").put(bytes("a"), bytes("1"));
      clock.runFor(delay);
      cluster.node(1).describesAgain();
      clock.awaitUnary(fresh.cluster());
      clock.runUntil(write.toCompletableFuture()::isDone);
      CapstanException error = failed(write);
      assertEquals(Failure.UNAVAILABLE, error.failure());
      return error.getMessage();
    }
  }

  @Test
  void theDeadlineBoundsAllAttempts() throws Exception {
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).always(Behaviour.refuse(Failure.UNAVAILABLE));
    }
    CompletionStage<?> write = keyspace.put(bytes("a"), bytes("1"));
    awaitOneRound();
    time.advance(Duration.ofMillis(5_999));
    awaitOneRound();
    assertFalse(write.toCompletableFuture().isDone());
    time.advance(Duration.ofMillis(1));
    time.sweep();
    CapstanException failure = failed(write);
    assertEquals(Failure.UNAVAILABLE, failure.failure());
    assertTrue(
        failure.error().getMessage().contains("after 6 attempts"), failure.error().getMessage());
    assertEquals(2, cluster.node(1).receivedCount());
  }

  @Test
  void aReplicaErrorIsReportedRatherThanALaterTimeout() throws Exception {
    cluster.node(1).always(Behaviour.refuse(Failure.NOT_CAUGHT_UP));
    cluster.node(2).always(Behaviour.silent());
    cluster.node(3).always(Behaviour.refuse(Failure.NOT_CAUGHT_UP));
    try (var asksN1First = time.open(cluster.client().prefer("n1"))) {
      CompletionStage<?> read = asksN1First.keyspaceAsync("k").get(bytes("a"));
      cluster.node(2).received();
      time.advance(Duration.ofSeconds(60));
      CapstanException failure = failed(read);
      assertEquals(Failure.NOT_CAUGHT_UP, failure.failure());
      String message = failure.error().getMessage();
      assertTrue(message.endsWith(" attempts: NOT_CAUGHT_UP: as scripted"), message);
    }
  }

  @Test
  void aReplicaThatReturnsBeforeTheDeadlineMakesTheCallSucceed() throws Exception {
    cluster.node(1).next(Behaviour.refuse(Failure.UNAVAILABLE));
    cluster.node(2).always(Behaviour.refuse(Failure.UNAVAILABLE));
    cluster.node(3).always(Behaviour.refuse(Failure.UNAVAILABLE));
    CompletableFuture<?> write = keyspace.put(bytes("a"), bytes("1")).toCompletableFuture();
    awaitOneRound();
    time.runFor(Duration.ofSeconds(3));
    done(write);
  }

  @Test
  void aWriteWithoutAnAnswerIsUnknownAtItsDeadline() throws Exception {
    cluster.node(1).always(Behaviour.silent());
    CompletionStage<?> write = keyspace.put(bytes("a"), bytes("1"));
    cluster.node(1).received();
    time.advance(Duration.ofSeconds(6));
    CapstanException failure = failed(write);
    assertEquals(Failure.OUTCOME_UNKNOWN, failure.failure());
    cluster.node(1).always(Behaviour.honest());
    done(keyspace.retry(UnknownWrite.of(failure).orElseThrow()));
    assertEquals("1", cluster.row("a"));
  }

  @Test
  void aReadWithoutAnAnswerFailsAtItsDeadline() throws Exception {
    cluster.node(2).always(Behaviour.silent());
    CompletionStage<?> read = keyspace.get(bytes("a"));
    cluster.node(2).received();
    time.advance(Duration.ofSeconds(6));
    assertEquals(
        Failure.UNAVAILABLE, failed(read).failure(), "a read never has an unknown outcome");
  }

  private void awaitOneRound() throws InterruptedException {
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).received();
    }
  }
}
