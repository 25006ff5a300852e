package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Threads;
import io.capstan.server.testing.TestNode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Bounded increments and asynchronous bodies, on a node with four shards. */
@SharedNode
@Timeout(180)
class TransactIncrementsTest {
  private static Capstan client;
  private static Capstan other;
  private static Keyspace<String, Long> rows;

  private final AtomicInteger runs = new AtomicInteger();

  @BeforeAll
  static void connect(TestNode node) {
    client = Capstan.builder().seeds(node.address).deadline(Duration.ofMinutes(1)).build();
    other = Capstan.builder().seeds(node.address).deadline(Duration.ofMinutes(1)).build();
    rows = client.keyspace("strong", Codec.utf8(), Codec.number());
  }

  @AfterAll
  static void close() {
    client.close();
    other.close();
  }

  @Test
  void twoHundredBuyersNeitherConflictNorOversell() {
    rows.put("stock", 150L);
    long sold =
        IntStream.range(0, 200).mapToObj(this::buy).toList().stream()
            .filter(CompletableFuture::join)
            .count();
    assertEquals(150, sold);
    assertEquals(200, runs.get());
    assertEquals(150, rows.scan("order").count());
    assertEquals(Optional.of(0L), rows.get("stock"));
  }

  private CompletableFuture<Boolean> buy(int buyer) {
    return client
        .transactAsync(tx ->
            tx.get(rows, "order" + buyer)
                .thenApply(earlier -> {
                  runs.incrementAndGet();
                  tx.put(rows, "order" + buyer, 1L);
                  tx.increment(rows, "stock", -1, Bounds.atLeast(0));
                  return true;
                }))
        .exceptionally(failure -> {
          assertEquals(
              "stock", assertInstanceOf(OutOfBoundsException.class, Futures.unwrap(failure)).key());
          return false;
        });
  }

  @Test
  void noLaterCallUndoesAViolatedBound() {
    rows.put("few", 2L);
    List<Consumer<TransactionContext>> endings =
        List.of(
            tx -> tx.increment(rows, "few", 3),
            tx -> tx.put(rows, "few", 9L),
            tx -> tx.scan(rows, "few"),
            tx -> assertThrows(OutOfBoundsException.class, () -> tx.get(rows, "few")));
    Consumer<TransactionContext> overdraw = tx -> tx.increment(rows, "few", -3, Bounds.atLeast(0));
    for (var ending : endings) {
      var refused =
          assertThrows(OutOfBoundsException.class, () -> client.transact(overdraw.andThen(ending)));
      assertEquals(
          List.of("strong", "few", 2L),
          List.of(refused.keyspace(), refused.key(), refused.value()));
    }
    assertEquals(Optional.of(2L), rows.get("few"));
  }

  @Test
  void aBoundThatAStaleReadViolatesRunsTheBodyAgain() {
    rows.batch().put("price", 50L).put("wallet", 10L).commit();
    client.transact(tx -> {
      tx.increment(rows, "wallet", -tx.get(rows, "price").orElseThrow(), Bounds.atLeast(0));
      if (runs.incrementAndGet() == 1) {
        other.keyspace("strong").put("price", "7");
      }
    });
    assertEquals(Optional.of(3L), rows.get("wallet"));
  }

  @Test
  void onlyANewCounterGetsTheTtl() {
    client.transact(tx -> tx.increment(rows, "window", 1, Bounds.atMost(2), Duration.ofHours(1)));
    Instant expiry = rows.entry("window").orElseThrow().expiresAt().orElseThrow();
    client.transact(tx -> tx.increment(rows, "window", 1, Bounds.atMost(2), Duration.ofHours(9)));
    assertEquals(Optional.of(expiry), rows.entry("window").orElseThrow().expiresAt());
  }

  @Test
  void textAndOverflowAreRefusedWithTheirKey() {
    client
        .keyspace("strong")
        .batch()
        .put("NOT_A_NUMBER", "v")
        .put("NUMBER_OVERFLOW", "" + Long.MAX_VALUE)
        .commit();
    for (Failure code : List.of(Failure.NOT_A_NUMBER, Failure.NUMBER_OVERFLOW)) {
      var refused =
          assertThrows(
              RefusedException.class,
              () -> client.transact(tx -> tx.increment(rows, code.name(), 1)));
      assertEquals(code, refused.failure());
      assertTrue(refused.toString().contains("key " + code), refused::toString);
    }
  }

  @Test
  void asynchronousCallbacksMayBlockAndOnlyThoseOfTheBodyAreGuarded() {
    Runnable inBody =
        () -> {
          assertTrue(Threads.mayBlock());
          assertThrows(IllegalStateException.class, () -> rows.get("async"));
          assertThrows(IllegalStateException.class, () -> client.transact(inner -> {}));
        };
    var after =
        client
            .transactAsync(tx -> {
              inBody.run();
              return tx.entry(rows, "async")
                  .thenRun(inBody)
                  .thenRun(() -> tx.increment(rows, "async", 4));
            })
            .thenApply(done -> rows.get("async"));
    assertEquals(Optional.of(4L), after.join());
  }

  @Test
  void cancelingTheFutureEndsTheAttempt() {
    CompletableFuture<AsyncTransactionContext> started = new CompletableFuture<>();
    CompletableFuture<Long> result =
        client.transactAsync(tx -> {
          started.complete(tx);
          return new CompletableFuture<>();
        });
    AsyncTransactionContext tx = started.join();
    assertTrue(result.cancel(true) && result.isCancelled());
    assertThrows(IllegalStateException.class, () -> tx.delete(rows, "k"));
  }
}
