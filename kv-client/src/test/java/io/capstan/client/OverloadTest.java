package io.capstan.client;

import static io.capstan.client.Outcomes.bytes;
import static io.capstan.client.Outcomes.done;
import static io.capstan.client.Outcomes.failed;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.fake.FakeTicker;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the client's limit on calls in flight. */
final class OverloadTest {
  private FakeCluster cluster;
  private CapstanClient client;
  private AsyncKeyspace keyspace;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(1);
    client = new FakeTicker().open(cluster.client().callsUnderWayMax(2).prefer("n1"));
    keyspace = client.keyspaceAsync("k");
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void aCallOverTheLimitIsRefusedAndTheErrorNamesTheLimit() throws Exception {
    cluster.node(1).next(Behaviour.held(), Behaviour.held());
    List<CompletionStage<?>> inFlight = List.of(keyspace.get(bytes("a")), keyspace.get(bytes("b")));

    CapstanException failure = failed(keyspace.get(bytes("c")));

    assertEquals(Failure.OVERLOADED, failure.failure());
    assertTrue(failure.error().getMessage().contains("callsUnderWayMax = 2"));
    cluster.node(1).answerHeld();
    for (CompletionStage<?> call : inFlight) {
      var unused = done(call);
    }
    assertEquals(2, cluster.node(1).receivedCount());
  }

  @Test
  void aCallReleasesItsSlotBeforeItsCallbackRuns() throws Exception {
    cluster.node(1).next(Behaviour.held(), Behaviour.held());
    CompletionStage<?> chained =
        keyspace.get(bytes("a")).thenCompose(answer -> keyspace.get(bytes("b")));
    CompletionStage<?> other = keyspace.get(bytes("c"));

    cluster.node(1).answerHeld();

    assertNotNull(done(chained));
    assertNotNull(done(other));
  }

  @Test
  void writesAtTheLimitStillGetTheSessionTheyWaitFor() throws Exception {
    CompletionStage<?> first = keyspace.put(bytes("a"), bytes("1"));
    CompletionStage<?> second = keyspace.put(bytes("b"), bytes("2"));

    assertNotNull(done(first));
    assertNotNull(done(second));
    assertEquals("2", cluster.row("b"));
  }

  @Test
  void aLimitBelowOneIsRefused() {
    assertThrows(IllegalArgumentException.class, () -> cluster.client().callsUnderWayMax(0));
  }

  @Test
  void thousandsOfCallsToSilentNodesAllEnd() throws Exception {
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).always(Behaviour.silent());
    }
    try (CapstanClient busy = cluster.client().deadline(Duration.ofMillis(500)).build()) {
      AsyncKeyspace rows = busy.keyspaceAsync("k");
      List<CompletionStage<?>> calls = new ArrayList<>();
      for (int call = 0; call < 3_000; call++) {
        calls.add(rows.get(bytes("a")));
      }

      for (CompletionStage<?> call : calls) {
        assertEquals(Failure.UNAVAILABLE, failed(call).failure());
      }
    }
  }

  @Test
  void aClosedClientDoesNotRetainRefusedCalls() throws Exception {
    client.close();

    WeakReference<?> callState = sessionOfARefusedPut();

    assertTrue(
        new Poll(Ticker.system(), Duration.ofMillis(10))
            .until(
                Duration.ofSeconds(20),
                () -> {
                  System.gc();
                  return callState.get() == null;
                }));
  }

  private WeakReference<?> sessionOfARefusedPut() throws Exception {
    Session session = client.newSession();
    CapstanException failure = failed(keyspace.in(session).put(bytes("a"), bytes("1")));
    assertEquals(Failure.CLIENT_CLOSED, failure.failure());
    return new WeakReference<>(session.held());
  }
}
