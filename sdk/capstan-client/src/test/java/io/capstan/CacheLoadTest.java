package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.internal.sdk.combine.Loads;
import io.capstan.internal.sdk.combine.RowId;
import io.capstan.internal.sdk.request.CallDeadline;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.Operation.KindCase;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests concurrent calls of {@code getOrLoad}. */
@SharedNode
@Timeout(50)
class CacheLoadTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static Capstan client;

  private final AtomicInteger responses = new AtomicInteger();
  private Keyspace<String, String> rows;

  @BeforeAll
  static void start(TestNode node) {
    client = Capstan.builder().seeds(node.address).deadline(Duration.ofSeconds(60)).build();
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  @BeforeEach
  void countResponses() {
    rows = client.keyspace("strong").receipts(receipt -> responses.incrementAndGet());
  }

  @AfterEach
  void noStateRemains() {
    Await.until("the loads end", rows.async().caller().sharing().loads()::isEmpty);
  }

  @Test
  void aHundredCallersShareOneLoadButNoObject() {
    AtomicInteger loads = new AtomicInteger();
    Function<String, byte[]> loader =
        key -> {
          loads.incrementAndGet();
          Await.until("half of the callers have missed", () -> responses.get() >= 50);
          return new byte[] {7};
        };
    List<byte[]> values =
        Callers.run(
            100,
            i ->
                client
                    .keyspace("eventual", Codec.utf8(), Codec.bytes())
                    .receipts(receipt -> responses.incrementAndGet())
                    .getOrLoad("hot", loader, HOUR));
    assertEquals(1, loads.get());
    assertTrue(responses.get() <= 200, responses::toString);
    values.forEach(value -> assertEquals(7, value[0]++));
  }

  /** Starts a call, and returns once its loader is running. */
  private CompletableFuture<String> load(String key, CompletableFuture<String> value) {
    CompletableFuture<String> running = new CompletableFuture<>();
    var call =
        rows.async()
            .getOrLoad(
                key,
                missed -> {
                  running.complete(missed);
                  return value;
                },
                HOUR);
    running.join();
    return call;
  }

  @ParameterizedTest
  @ValueSource(strings = {"throws", "oversized", "canceled"})
  void aWaiterSurvivesTheLoadingCall(String fate) {
    CompletableFuture<String> value = new CompletableFuture<>();
    var loading = load(fate, value);
    var waiter = Callers.start(() -> rows.getOrLoad(fate, key -> "own", HOUR));
    Await.until("both have missed", () -> responses.get() == 2);
    switch (fate) {
      case "throws" -> value.completeExceptionally(new IllegalStateException());
      case "oversized" -> value.complete("x".repeat(2 << 20));
      default -> loading.cancel(true);
    }
    value.complete("shared");
    assertEquals(fate.equals("canceled") ? "shared" : "own", waiter.join());
    assertThrows(RuntimeException.class, loading::join);
  }

  @Test
  @Tag("slow")
  void aWaiterGetsTheValueIfItsSecondReadFails(TestNode node) {
    Duration limit = Duration.ofSeconds(40);
    try (RequestGate gate = new RequestGate();
        Capstan gated =
            Capstan.builder().seeds(node.address).channels(gate).deadline(limit).build()) {
      gated.connect();
      rows = gated.keyspace("strong").receipts(receipt -> responses.incrementAndGet());
      CompletableFuture<String> value = new CompletableFuture<>();
      var unused = load("outage", value);
      var waiter =
          rows.async().within(Duration.ofSeconds(5)).getOrLoad("outage", key -> value, HOUR);
      Await.until("both have missed", () -> responses.get() >= 2);
      var unusedRelease = gate.hold(KindCase.GET);
      value.complete("loaded");
      assertEquals("loaded", waiter.join());
    }
  }

  @Test
  void aLoaderMayLoadItsOwnKey() {
    assertEquals(
        "ab", rows.getOrLoad("nested", key -> rows.getOrLoad(key, same -> "a", HOUR) + "b", HOUR));
  }

  @Test
  @Tag("slow")
  void aLoaderThatNeverReturnsIsReplacedAtTheDeadline() {
    var unused = load("stuck", new CompletableFuture<>());
    assertEquals("own", rows.within(Duration.ofSeconds(3)).getOrLoad("stuck", key -> "own", HOUR));
  }

  @Test
  @Tag("slow")
  void onlyOneWaiterReplacesAStuckLoader() {
    var unused = load("herd", new CompletableFuture<>());
    AtomicInteger loads = new AtomicInteger();
    var brief = rows.async().within(Duration.ofSeconds(4));
    var waiters =
        Stream.generate(() ->
                brief.getOrLoad(
                    "herd",
                    key -> CompletableFuture.completedFuture("load " + loads.incrementAndGet()),
                    HOUR))
            .limit(50)
            .toList();
    waiters.forEach(CompletableFuture::join);
    assertEquals(1, loads.get());
  }

  @Test
  @Tag("slow")
  void aLoadThatOvertookACallIsReadEvenAfterTheDeadline(TestNode node) {
    Duration limit = Duration.ofSeconds(5);
    try (RequestGate gate = new RequestGate();
        Capstan gated = Capstan.builder().seeds(node.address).channels(gate).build()) {
      gated.connect();
      var brief = gated.keyspace("strong").async().within(limit);
      var call = new CacheLoad<>(brief, "overtaken", HOUR);
      CallDeadline deadline = CallDeadline.after(limit);
      Await.until("the call's deadline has passed", () -> deadline.leftNanos() < 0);
      var miss = gate.hold(KindCase.GET);
      var result = call.runAsync(key -> CompletableFuture.completedFuture("second"));
      Await.until("the call has missed", () -> gate.withheld.get() >= 1);

      rows.put("overtaken", "first");
      Caller caller = brief.caller();
      var other = new Loads.Flight(new RowId(caller.keyspace(), brief.key("overtaken")));
      var loaded = new Loads.Loaded(ByteString.copyFromUtf8("first"), 0, caller.session());
      caller.sharing().loads().finish(other, Optional.of(loaded));
      var hit = gate.hold(KindCase.GET);
      miss.complete(true);
      Await.until("the call reads again", () -> gate.withheld.get() >= 2 || result.isDone());
      hit.complete(true);
      assertEquals("first", result.join());
    }
  }

  @Test
  @Tag("slow")
  void aReplacedLoaderStillServesTheWaiters() {
    CompletableFuture<String> slow = new CompletableFuture<>();
    CompletableFuture<String> stuck = new CompletableFuture<>();
    var unused = load("late", slow);
    var patient = rows.async();
    rows = rows.within(Duration.ofSeconds(3));
    var replacement = load("late", stuck);
    var waiter = patient.getOrLoad("late", key -> stuck, HOUR);
    Await.until("all have missed", () -> responses.get() >= 3);
    slow.complete("first");
    Await.until("the waiter has a value", waiter::isDone);
    assertEquals("first", waiter.join());
    stuck.complete("second");
    replacement.join();
  }
}
