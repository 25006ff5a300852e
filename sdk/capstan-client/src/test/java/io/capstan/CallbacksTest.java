package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the threads on which each kind of application code runs. */
@SharedNode
@Timeout(60)
class CallbacksTest {
  private static final Duration LONG = Duration.ofSeconds(30);
  private static TestNode node;

  private final Thread testThread = Thread.currentThread();
  private final Map<String, Set<Thread>> threads = new ConcurrentHashMap<>();
  private final Codec<String> codec =
      Codec.of(
          text -> ran("encode", Codec.utf8().encode(text)),
          bytes -> ran("decode", Codec.utf8().decode(bytes)));

  @BeforeAll
  static void start(TestNode shared) {
    node = shared;
    try (Capstan client = builder().build()) {
      client
          .keyspaces()
          .ensure(
              KeyspaceSpec.strong("history").hashTags().fullHistory(),
              KeyspaceSpec.eventual("crdts").siblings());
      var siblings = client.keyspace("crdts").siblings(values -> values.get(0));
      Seen nothing = siblings.read("two").seen();
      siblings.put("two", "a", nothing);
      siblings.put("two", "b", nothing);
    }
  }

  private static Capstan.Builder builder() {
    return Capstan.builder().seeds(node.address).deadline(LONG);
  }

  private Capstan.Builder observed() {
    return builder().listener((verb, keyspace) -> ran("began", failure -> ran("ended", verb)));
  }

  private Keyspace<String, String> keyspace(Capstan client, String name) {
    return client.keyspace(name, codec, codec).receipts(receipt -> ran("receipt", receipt));
  }

  private <T> T ran(String kind, T result) {
    threads.computeIfAbsent(kind, any -> ConcurrentHashMap.newKeySet()).add(Thread.currentThread());
    return result;
  }

  private void assertRanOn(Predicate<Thread> allowed, String kinds) {
    assertEquals(Set.of(kinds.split(" ")), threads.keySet());
    threads.forEach(
        (kind, used) -> assertTrue(used.stream().allMatch(allowed), kind + " ran on " + used));
  }

  private boolean isCallerOrPool(Thread thread) {
    return thread.equals(testThread) || thread.getName().startsWith("capstan-callback-");
  }

  @Test
  void blockingCallsRunApplicationCodeOnTheCallerAndNeedNoExecutor() {
    try (Capstan client = observed().callbacks(task -> {}).build()) {
      Keyspace<String, String> rows = keyspace(client, "strong");
      rows.putAll(Map.of("b1", "v", "b2", "v")).orThrow();
      rows.get("b1");
      rows.entry("b1");
      rows.getAll(List.of("b1", "b2"));
      rows.putIfAbsent("b1", "w");
      rows.replaceValue("b1", "other", "w");
      rows.getAndSet("b1", "w");
      rows.getAndTouch("b1", LONG);
      rows.update("b1", old -> ran("function", old.map(text -> text + "!")));
      rows.getOrLoad("b3", key -> ran("loader", "v"), LONG);
      rows.batch().replaceValue("b1", "other", "w").commit();
      assertEquals(rows.scan("b").toList(), rows.range("b").page(10).items());
      client.transact(tx -> tx.get(rows, "b1"));
      rows.getAndDelete("b2");
      rows.deletePrefix("b");
      rows.rateLimiter("limit", 1, LONG).tryAcquire();

      Keyspace<String, String> crdts = keyspace(client, "crdts");
      var siblings = crdts.siblings(values -> ran("resolver", values.get(0)));
      siblings.get("two");
      siblings.update("b", old -> Optional.of("v"));
      crdts.sets().add("b", "v");
      crdts.sets().get("b");
      crdts.maps(codec).put("b", "f", "v");
      crdts.maps(codec).get("b");
      crdts.counters().add("b", 1);

      Keyspace<String, String> history = keyspace(client, "history");
      try (var changes = history.watch("b").open();
          Lease lease = history.history().lease("b", LONG)) {
        history.history().transaction().put("b", "v", lease).get("b").commit();
        assertTrue(changes.poll(LONG).isPresent());
      }
      history.lock("lock", LONG).acquire().close();
      history.election("election", LONG).campaign("v").close();
      history.queue("queue").add("v");
      assertTrue(history.queue("queue").take(LONG, LONG).orElseThrow().done());
    }
    assertRanOn(testThread::equals, "began ended encode decode receipt function loader resolver");
  }

  @Test
  void asynchronousCallsRunApplicationCodeOnThePool() {
    try (Capstan client = observed().build()) {
      AsyncKeyspace<String, String> rows = keyspace(client, "strong").async();
      finish(rows.putAll(Map.of("a1", "v", "a2", "v")));
      finish(
          rows.get("a1"),
          rows.entry("a1"),
          rows.getAll(List.of("a1")),
          rows.scan("a").next(),
          rows.range("a").pageAsync(9));
      finish(
          rows.putIfAbsent("a1", "w"),
          rows.replaceValue("a1", "other", "w"),
          rows.getAndSet("a1", "w"),
          rows.getAndDelete("a2"));
      finish(
          rows.getAndTouch("a1", LONG),
          rows.batch().replaceValue("a1", "other", "w").commitAsync());
      finish(
          rows.update("a1", old -> ran("function", old)),
          rows.update("a1", old -> ran("function", old)));
      finish(
          rows.getOrLoad("a3", key -> ran("loader", CompletableFuture.completedFuture("v")), LONG));
      finish(rows.deletePrefix("a"));

      AsyncKeyspace<String, String> crdts = keyspace(client, "crdts").async();
      finish(crdts.siblings(values -> ran("resolver", values.get(0))).get("two"));
      finish(crdts.sets().add("a", "v"), crdts.maps(codec).put("a", "f", "v"));
      finish(crdts.sets().get("a"), crdts.maps(codec).get("a"), crdts.maps(codec).get("a", "f"));

      Keyspace<String, String> history = keyspace(client, "history");
      try (Watcher subscriber = new Watcher(history.watch("a"));
          var unused = history.watch("a").listen(change -> ran("handler", change))) {
        finish(history.history().transaction().put("a", "v").get("a").commitAsync());
        assertEquals(List.of("a=v"), subscriber.next(1));
        Await.until("the handler ran", () -> threads.containsKey("handler"));
      }
      Lease lease = history.history().lease("a", LONG);
      var ended = lease.ended().thenRun(() -> ran("lease", lease));
      lease.close();
      finish(ended.toCompletableFuture());
    }
    assertRanOn(
        this::isCallerOrPool,
        "began ended encode decode receipt function loader resolver future handler lease");
  }

  private void finish(CompletableFuture<?>... calls) {
    CompletableFuture.allOf(calls).thenRun(() -> ran("future", calls)).join();
  }

  @Test
  void interruptsTimeoutsAndCloseLeaveApplicationCodeToThePool() throws IOException {
    try (Proxy proxy = new Proxy(node.address);
        CapturedLog log = new CapturedLog()) {
      Capstan client = observed().channels(proxy).build();
      client.connect();
      Keyspace<String, String> rows = keyspace(client, "strong");
      proxy.mute();
      Thread.currentThread().interrupt();
      PendingWrite write =
          assertThrows(InterruptedRequestException.class, () -> rows.put("i", "v"))
              .pendingWrite()
              .orElseThrow();
      assertTrue(Thread.interrupted());
      assertThrows(
          CompletionException.class,
          write.settleAsync(Duration.ofMillis(20)).whenComplete((done, e) -> ran("timeout", rows))
              ::join);
      assertThrows(
          CompletionException.class,
          rows.async()
                  .within(Duration.ofMillis(50))
                  .get("i")
                  .whenComplete((row, e) -> ran("timeout", rows))
              ::join);
      var settled = write.settleAsync(LONG).thenApply(done -> ran("settled", done));
      proxy.heal();
      assertTrue(settled.join());
      proxy.refuse();
      var pending = rows.async().get("i").whenComplete((row, e) -> ran("closed", rows));
      assertTrue(isCallerOrPool(log.await("is not responding")));
      client.close();
      assertThrows(CompletionException.class, pending::join);
    }
    assertRanOn(this::isCallerOrPool, "began ended encode receipt timeout settled closed");
  }

  @Test
  void callbacksMayWaitForOtherCalls() {
    try (Capstan client = builder().build()) {
      Keyspace<String, String> rows = client.keyspace("strong");
      var calls =
          IntStream.range(0, 500)
              .mapToObj(i ->
                  rows.async()
                      .get("none")
                      .thenApply(row -> rows.exists("none") || rows.async().exists("none").join()))
              .toList();
      calls.forEach(call -> assertFalse(call.join()));
    }
  }

  @Test
  void aRejectedCallbackRunsOnThePool() {
    Executor rejecting =
        task -> {
          throw new RejectedExecutionException();
        };
    try (Capstan client = observed().callbacks(rejecting).build()) {
      finish(client.keyspace("strong").async().update("r", old -> ran("function", old)));
    }
    assertRanOn(this::isCallerOrPool, "began ended function future");
  }

  @Test
  void aSaturatedCallerRunsExecutorDoesNotUseTheNetworkThread() {
    var full =
        new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            new ThreadPoolExecutor.CallerRunsPolicy());
    Semaphore gate = new Semaphore(0);
    full.execute(gate::acquireUninterruptibly);
    try (Capstan client = observed().callbacks(full).build()) {
      finish(client.keyspace("strong").async().get("none"));
      full.shutdown();
      finish(client.keyspace("strong").async().get("none"));
    } finally {
      gate.release();
    }
    assertRanOn(this::isCallerOrPool, "began ended future");
  }

  @Test
  void aReceiptConsumersExceptionFailsItsCall() {
    try (Capstan client = builder().build()) {
      var rows =
          client
              .keyspace("strong")
              .receipts(receipt -> {
                throw new ArithmeticException();
              });
      assertThrows(ArithmeticException.class, () -> rows.get("none"));
    }
  }

  @Test
  void suspiciousBoundsOfARangeDeletionAreLogged() {
    try (Capstan client = builder().build();
        CapturedLog log = new CapturedLog()) {
      assertEquals(0, client.keyspace("eventual", Codec.number(), codec).deleteRange(20L, 5L));
      log.await("its start is after its end");
      assertEquals(0, client.keyspace("eventual").deleteRange("z", ""));
      log.await("its end is empty");
    }
  }
}
