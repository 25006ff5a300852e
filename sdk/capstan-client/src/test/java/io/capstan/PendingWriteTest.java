package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.Operation.KindCase;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests writes whose outcome is unknown, and each kind of handle that resolves them. */
@SharedNode
@Timeout(120)
class PendingWriteTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final Duration SHORT = Duration.ofSeconds(2);
  private static final String KEY = "row";

  private static TestNode node;
  private static Capstan other;

  private final RequestGate gate = new RequestGate();
  private final CompletableFuture<String> unknownId = new CompletableFuture<>();
  private final RequestListener listener =
      (verb, keyspace) ->
          failure ->
              failure
                  .filter(OutcomeUnknownException.class::isInstance)
                  .flatMap(unknown -> ((OutcomeUnknownException) unknown).requestId())
                  .ifPresent(unknownId::complete);
  private CompletableFuture<Boolean> inFlight = new CompletableFuture<>();
  private Capstan client;

  enum Kind {
    UNANSWERED,
    COMBINED,
    IN_FLIGHT
  }

  @BeforeAll
  static void start(TestNode shared) {
    node = shared;
    other = Capstan.builder().seeds(node.address).deadline(LIMIT).build();
  }

  @AfterAll
  static void stop() {
    other.close();
  }

  @BeforeEach
  void connect() {
    client =
        Capstan.builder()
            .seeds(node.address)
            .channels(gate)
            .deadline(LIMIT)
            .listener(listener)
            .build();
    client.connect();
    client.keyspace("strong").put(KEY, "text");
  }

  @AfterEach
  void disconnect() {
    client.close();
    gate.close();
  }

  /** Returns the handle of a compare-and-set, which stays in flight until it is released. */
  private PendingWrite unknown(Kind kind) {
    gate.failWrites = true;
    if (kind == Kind.IN_FLIGHT) {
      inFlight = gate.hold(KindCase.COMPARE_AND_SET);
    }
    Keyspace<String, String> rows = client.keyspace("strong");
    if (kind == Kind.COMBINED) {
      return handle(() -> rows.update(KEY, old -> Optional.of("new")));
    }
    return handle(kind, () -> rows.replaceValue(KEY, "text", "new"));
  }

  private static PendingWrite handle(Runnable write) {
    return assertThrows(OutcomeUnknownException.class, write::run).pendingWrite().orElseThrow();
  }

  private static PendingWrite handle(Kind kind, Runnable write) {
    if (kind != Kind.IN_FLIGHT) {
      return handle(write);
    }
    Thread.currentThread().interrupt();
    var interrupted = assertThrows(InterruptedRequestException.class, write::run);
    assertTrue(Thread.interrupted());
    return interrupted.pendingWrite().orElseThrow();
  }

  @ParameterizedTest
  @EnumSource
  void aRefusalIsReportedToEveryCaller(Kind kind) {
    gate.dropWrites = true;
    PendingWrite write = unknown(kind);
    inFlight.complete(true);
    assertEquals(WriteOutcome.State.NOT_APPLIED, other.outcome(unknownId.join()).state());

    gate.dropWrites = false;
    gate.failWrites = false;
    var release = gate.hold(KindCase.COMPARE_AND_SET);
    CompletableFuture<Boolean> first = write.settleAsync(LIMIT);
    CompletableFuture<Boolean> joined = write.settleAsync(LIMIT);
    release.complete(true);

    assertEquals(Failure.FENCED, Callers.failure(RefusedException.class, first).failure());
    assertEquals(Failure.FENCED, Callers.failure(RefusedException.class, joined).failure());
    assertEquals(
        Failure.FENCED, assertThrows(RefusedException.class, () -> write.settle(LIMIT)).failure());
  }

  @ParameterizedTest
  @EnumSource
  void aClosedClientEndsTheSettlingButKeepsTheOutcomeUnknown(Kind kind) {
    PendingWrite write = unknown(kind);
    Await.until(
        "the write is applied", () -> other.keyspace("strong").get(KEY).equals(Optional.of("new")));
    client.close();

    OutcomeUnknownException failure = unsettled(write, LIMIT);
    assertEquals(Optional.empty(), failure.pendingWrite());
    assertEquals(failure.getMessage(), unsettled(write, LIMIT).getMessage());
    String id = failure.toString().replaceFirst("(?s).*[(]request id (.*)[)].*", "$1");
    assertEquals(WriteOutcome.State.APPLIED, other.outcome(id).state());
  }

  private static OutcomeUnknownException unsettled(PendingWrite write, Duration limit) {
    return assertThrows(OutcomeUnknownException.class, () -> write.settle(limit));
  }

  @ParameterizedTest
  @EnumSource
  void aForgottenWriteCannotBeSettled(Kind kind) {
    PendingWrite write = unknown(kind);
    write.forget();
    var failure = assertThrows(IllegalStateException.class, () -> write.settle(LIMIT));
    assertTrue(failure.toString().contains("was forgotten"), failure::toString);
  }

  @ParameterizedTest
  @EnumSource
  void theClusterReleasesAForgottenWrite(Kind kind) {
    unknown(kind).forget();
    inFlight.complete(true);
    String id = unknownId.join();

    Await.until(
        "a later write has told the shard to release the record",
        () -> {
          client.keyspace("strong").put(KEY, "later");
          return other.outcome(id).state() == WriteOutcome.State.UNKNOWN;
        });
  }

  @Test
  void aWriteThatWaitsForAnIdleTunnelFailsDefinitelyAndIsNeverApplied() throws IOException {
    try (Proxy seed = new Proxy(node.address);
        Capstan tunneled = Capstan.builder().seeds(seed.address()).seedsOnly().build()) {
      tunneled.connect(LIMIT);
      Keyspace<String, String> rows = tunneled.keyspace("strong");
      rows.within(LIMIT).put(KEY, "text");
      // After 250 ms without a response, a tunnel sends nothing until a probe has been answered.
      var unused = new Poll(Ticker.system(), Duration.ofMillis(400)).pause();
      seed.mute();
      assertThrows(UnavailableException.class, () -> rows.within(SHORT).put("unsent", "1"));
      seed.heal();
      rows.within(LIMIT).put(KEY, "later");
      assertFalse(other.keyspace("strong").at(Level.STRONG).exists("unsent"));
    }
  }
}
