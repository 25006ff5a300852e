package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.Watches;
import io.capstan.internal.sdk.callback.Callbacks;
import io.capstan.internal.sdk.recipe.ApplicationKeys;
import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.WatchPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests watches that are consumed with a handler or a blocking loop. */
@SharedNode
@Timeout(60)
class WatchConsumersTest {
  private static final Duration LONG = Duration.ofSeconds(30);
  private static TestNode node;
  private static Capstan client;
  private static Keyspace<String, String> rows;

  @BeforeAll
  static void start(TestNode shared) {
    node = shared;
    client = Capstan.builder().seeds(node.address).deadline(LONG).build();
    client.keyspaces().ensure(KeyspaceSpec.strong("history").hashTags().fullHistory());
    rows = client.keyspace("history");
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  @Test
  void aBlockedHandlerDelaysNothingElseAndThenGetsAllChangesInOrder() {
    CompletableFuture<Boolean> gate = new CompletableFuture<>();
    List<String> keys = IntStream.range(100, 400).mapToObj(i -> "{slow}" + i).toList();
    List<String> seen = new CopyOnWriteArrayList<>();
    WatchHandle handle =
        rows.watchPrefix("{slow}")
            .listen(change -> {
              seen.add(change.key());
              assertTrue(gate.join());
            });
    var puts = rows.history().transaction();
    keys.forEach(key -> puts.put(key, "v"));
    puts.commit();
    Await.until("the handler blocks", () -> seen.size() == 1);
    assertTrue(rows.async().exists("{slow}100").join());
    gate.complete(true);
    Await.until("all changes are handled", () -> seen.equals(keys));
    handle.close();
    handle.ended().toCompletableFuture().join();
    assertEquals(Optional.empty(), handle.failure());
  }

  @Test
  void aHandlersExceptionIsReportedAndItsChangeCanBeResumed() {
    try (CapturedLog log = new CapturedLog();
        WatchHandle handle =
            rows.watch("fails")
                .listen(change -> {
                  throw new AssertionError(rows.at(Level.STRONG).get("fails").orElseThrow());
                })) {
      rows.put("fails", "v");
      assertThrows(CompletionException.class, handle.ended().toCompletableFuture()::join);
      assertEquals("v", handle.failure().orElseThrow().getMessage());
      log.await("watch of history failed");
      try (var changes = rows.watch("fails").from(handle.bookmark()).open()) {
        assertEquals("fails", changes.iterator().next().key());
      }
    }
  }

  @Test
  void aLoopSurvivesAnInterruptAndEndsWhenAnotherThreadClosesIt() {
    Keyspace<String, String> eventual = client.keyspace("eventual");
    WatchCursor<String, String> changes = eventual.watch("loop").open();
    assertEquals(Optional.empty(), changes.poll(Duration.ofMillis(1)));
    eventual.put("loop", "v");
    Thread reader = Thread.currentThread();
    reader.interrupt();
    assertThrows(InterruptedRequestException.class, () -> changes.poll(LONG));
    assertTrue(Thread.interrupted());
    for (Change<String, String> change : changes) {
      assertEquals(Optional.of("v"), change.value());
      Threads.start(
          "closer",
          () -> {
            Await.until("the loop blocks", () -> reader.getState() == Thread.State.TIMED_WAITING);
            changes.close();
          });
    }
    assertFalse(changes.isOpen());
  }

  @Test
  void failuresAreThrown() {
    assertThrows(
        RefusedException.class, () -> client.keyspace("nowhere").watch().listen(change -> {}));
    try (var numbers =
        client.keyspace("history", Codec.utf8(), Codec.number()).watch("text").open()) {
      rows.put("text", "v");
      assertThrows(CodecException.class, () -> numbers.poll(LONG));
      assertThrows(CodecException.class, () -> numbers.poll(LONG));
    }
  }

  @Test
  void closingTheClientEndsItsWatches() {
    for (String name : List.of("history", "eventual")) {
      Capstan other = Capstan.builder().seeds(node.address).deadline(LONG).build();
      var changes = other.keyspace(name).watch("idle").open();
      WatchHandle handle = other.keyspace(name).watch("idle").listen(change -> {});
      other.close();
      assertThrows(ClientClosedException.class, changes.iterator()::hasNext);
      assertThrows(CompletionException.class, handle.ended().toCompletableFuture()::join);
      assertInstanceOf(ClientClosedException.class, handle.failure().orElseThrow());
    }
  }

  @Test
  void readingAheadStopsAtTheLimitAndResumes() {
    AtomicInteger requested = new AtomicInteger();
    WatchBuffer buffer =
        new WatchBuffer("watch", new Callbacks(null), new ApplicationKeys(Codec.utf8()::decode));
    buffer.onSubscribe(
        new Flow.Subscription() {
          @Override
          public void request(long pages) {
            requested.addAndGet((int) pages);
          }

          @Override
          public void cancel() {}
        });
    var large = io.capstan.v1.Change.newBuilder();
    large.getAfterBuilder().setValue(ByteString.copyFrom(new byte[1 << 20]));
    for (int i = 0; i < Math.min(100, requested.get()); i++) {
      buffer.onNext(
          new Watches.Page(0, List.of(large.build()), WatchPosition.getDefaultInstance()));
    }
    assertEquals(16, requested.get());
    buffer.advance();
    buffer.advance();
    assertEquals(17, requested.get());
  }

  @Test
  @Tag("slow")
  void aBacklogLargerThanTheBufferArrivesInOrder() {
    try (var changes = rows.watchPrefix("{large}").open()) {
      IntStream.range(0, 24).forEach(i -> rows.put("{large}" + i, "x".repeat(1 << 20)));
      IntStream.range(0, 24)
          .forEach(i -> assertEquals("{large}" + i, changes.poll(LONG).orElseThrow().key()));
    }
  }
}
