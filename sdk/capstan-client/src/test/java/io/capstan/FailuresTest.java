package io.capstan;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the exceptions that failed requests throw. */
@SharedNode
@Timeout(60)
class FailuresTest {
  private static TestNode node;
  private static Capstan client;

  @BeforeAll
  static void start(TestNode shared) {
    node = shared;
    client = Capstan.builder().seeds(node.address).deadline(Duration.ofSeconds(30)).build();
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  @Test
  void thePublicFailureEnumMatchesTheInternalOne() {
    assertArrayEquals(
        Arrays.stream(io.capstan.error.Failure.values()).map(Enum::name).toArray(),
        Arrays.stream(Failure.values()).map(Enum::name).toArray());
    assertEquals("No keyspace has this name.", Failure.KEYSPACE_UNKNOWN.meaning());
  }

  @Test
  void aRefusalHasTheCallersStackAndNamesTheRequest() {
    Keyspace<String, String> unknown = client.keyspace("nowhere");
    RefusedException failure = assertThrows(RefusedException.class, () -> unknown.get("k\n1"));
    assertEquals(Failure.KEYSPACE_UNKNOWN, failure.failure());
    assertTrue(failure.toString().contains("get of nowhere/k\\u000a1: "), failure::toString);
    assertTrue(
        Arrays.stream(failure.getStackTrace())
            .anyMatch(line -> line.getClassName().equals(FailuresTest.class.getName())));
    assertInstanceOf(RefusedException.class, failure.getCause());
  }

  @Test
  void anUnreachableClusterThrowsUnavailable() {
    try (Capstan nobody =
        Capstan.builder().seeds("127.0.0.1:1").deadline(Duration.ofMillis(200)).build()) {
      assertThrows(UnavailableException.class, () -> nobody.keyspace("strong").put("k", "v"));
      assertThrows(UnavailableException.class, nobody::connect);
    }
  }

  @Test
  void aClosedClientThrowsClientClosed() {
    Capstan closed = Capstan.open(node.address);
    Keyspace<String, String> rows = closed.keyspace("strong");
    rows.put("k", "v");
    closed.close();
    assertThrows(ClientClosedException.class, () -> rows.get("k"));
    assertThrows(ClientClosedException.class, () -> rows.put("k", "v"));
  }

  @Test
  void anInterruptedWriteCanBeSettled() throws IOException {
    try (Proxy proxy = new Proxy(node.address);
        Capstan cut = through(proxy)) {
      Keyspace<String, String> rows = cut.keyspace("strong");
      proxy.mute(); // A call that already has its response returns it despite the interrupt.
      Thread.currentThread().interrupt();
      InterruptedRequestException failure =
          assertThrows(InterruptedRequestException.class, () -> rows.increment("interrupted", 1));
      assertTrue(Thread.interrupted());
      proxy.heal();
      assertTrue(failure.pendingWrite().orElseThrow().settle(Duration.ofSeconds(10)));
      assertEquals(Optional.of("1"), rows.get("interrupted"));
    }
  }

  @Test
  void aWriteOfUnknownOutcomeIsSentAgainAndCountsOnce() throws IOException {
    try (Proxy proxy = new Proxy(node.address);
        Capstan cut =
            Capstan.builder()
                .seeds(node.address)
                .channels(proxy)
                .deadline(Duration.ofSeconds(2))
                .build()) {
      cut.connect(Duration.ofSeconds(20));
      Keyspace<String, String> rows = cut.keyspace("strong");
      proxy.mute();
      OutcomeUnknownException failure =
          assertThrows(OutcomeUnknownException.class, () -> rows.increment("unknown", 1));
      PendingWrite write = failure.pendingWrite().orElseThrow();
      assertThrows(OutcomeUnknownException.class, () -> write.settle(Duration.ofMillis(100)));
      proxy.heal();
      assertTrue(write.settle(Duration.ofSeconds(20)));
      assertTrue(write.settle(Duration.ofSeconds(20)), "the outcome is already known");
      assertEquals(OptionalLong.of(1), write.answer(Duration.ofSeconds(20)).number());
      assertEquals(Optional.of("1"), client.keyspace("strong").get("unknown"));
    }
  }

  @Test
  void theOutcomeOfAWriteIsLookedUpByItsRequestId() throws IOException {
    try (Proxy proxy = new Proxy(node.address);
        Capstan cut =
            Capstan.builder()
                .seeds(node.address)
                .channels(proxy)
                .deadline(Duration.ofSeconds(2))
                .build()) {
      cut.connect(Duration.ofSeconds(20));
      Keyspace<String, String> rows = cut.keyspace("strong");
      proxy.mute();
      OutcomeUnknownException failure =
          assertThrows(OutcomeUnknownException.class, () -> rows.increment("asked", 7));
      String id = failure.requestId().orElseThrow();
      assertTrue(failure.toString().contains(id), failure::toString);
      // A lookup that overtook the write would fence it.
      Await.until("the write is applied", () -> client.keyspace("strong").exists("asked"));
      WriteOutcome outcome = client.outcome(id);
      assertEquals(WriteOutcome.State.APPLIED, outcome.state());
      assertEquals(OptionalLong.of(7), outcome.number());
      assertEquals(client.keyspace("strong").entry("asked").map(Entry::version), outcome.version());

      proxy.drop();
      failure = assertThrows(OutcomeUnknownException.class, () -> rows.increment("asked", 1));
      outcome = client.outcome(failure.requestId().orElseThrow());
      assertEquals(WriteOutcome.State.NOT_APPLIED, outcome.state());
      proxy.heal();
      PendingWrite late = failure.pendingWrite().orElseThrow();
      RefusedException refusal =
          assertThrows(RefusedException.class, () -> late.settle(Duration.ofSeconds(20)));
      assertEquals(Failure.FENCED, refusal.failure());
      assertEquals(Optional.of("7"), client.keyspace("strong").get("asked"));
      assertThrows(RefusedException.class, () -> client.outcome("hello"));
    }
  }

  @Test
  void aBlockingWriteOnAClientThreadIsRejectedUnsent() throws IOException {
    Keyspace<String, String> rows = client.keyspace("strong");
    List<Throwable> refused = new ArrayList<>();
    onAClientThread(() ->
        refused.add(assertThrows(IllegalStateException.class, () -> rows.increment("nested", 1))));
    assertTrue(refused.toString().contains("would deadlock"), refused::toString);
    assertFalse(rows.exists("nested"));
  }

  @Test
  void aBlockingScanOnAClientThreadIsRejected() throws IOException {
    Keyspace<String, String> rows = client.keyspace("strong");
    List<Throwable> refused = new ArrayList<>();
    onAClientThread(
        () -> refused.add(assertThrows(IllegalStateException.class, () -> rows.scan().toList())));
    assertTrue(refused.toString().contains("would deadlock"), refused::toString);
  }

  /**
   * Runs an action in the callback of a get. The response is withheld until the callback is
   * attached, because it would otherwise run on the calling thread.
   */
  private static void onAClientThread(Runnable action) throws IOException {
    try (Proxy proxy = new Proxy(node.address);
        Capstan cut = through(proxy)) {
      proxy.mute();
      var read = cut.keyspace("strong").receipts(receipt -> action.run()).async().get("a");
      proxy.heal();
      var unused = read.join();
    }
  }

  private static Capstan through(Proxy proxy) {
    Duration limit = Duration.ofSeconds(20);
    Capstan cut =
        Capstan.builder()
            .seeds(node.address)
            .channels(proxy)
            .callbacks(Runnable::run)
            .deadline(limit)
            .build();
    cut.connect(limit);
    return cut;
  }

  @Test
  void callbacksMayBlockOnAnExecutorOfTheirOwn() {
    ExecutorService one = Executors.newSingleThreadExecutor();
    try (Capstan patient = Capstan.builder().seeds(node.address).callbacks(one).build()) {
      Keyspace<String, String> rows = patient.keyspace("strong");
      rows.put("b", "v");
      assertEquals(
          "v", rows.async().get("a").thenApply(first -> rows.get("b").orElse("none")).join());
    } finally {
      one.shutdown();
    }
  }
}
