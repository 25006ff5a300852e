package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Threads;
import io.capstan.server.testing.ThreeNodes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Many callers on the same rows of three shards (protocols/transactions.md R26). */
@Tag("slow")
class QueuedTransactionsTest {
  private static ThreeNodes cluster;
  private static Capstan client;
  private static Keyspace<String, Long> rows;

  private final AtomicInteger runs = new AtomicInteger();

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    cluster = ThreeNodes.serving(directory, "--strong-shards=3");
    client = connect();
    rows = numbers(client);
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void buyersOfOneItemTakeTurnsUntilItIsSoldOut() {
    rows.put("stock", 150L);
    inParallel(
        200,
        buyer ->
            client.transact(tx -> {
              runs.incrementAndGet();
              long stock = tx.get(rows, "stock").orElseThrow();
              if (stock > 0) {
                tx.put(rows, "stock", stock - 1);
                tx.put(rows, "sold/" + buyer, 1L);
              }
            }));

    assertEquals(150, count("sold/"));
    assertRunsAtMost(3 * 200);
  }

  @Test
  void insertsIntoAScannedRangeTakeTurns() {
    inParallel(
        60,
        caller ->
            client.transact(tx -> {
              int run = runs.incrementAndGet();
              if (tx.scan(rows, "open/").size() < 50) {
                tx.put(rows, "open/" + run, 1L);
              }
            }));

    assertEquals(50, count("open/"));
    assertRunsAtMost(3 * 60);
  }

  @Test
  void updatesOfSeparateClientsTakeTurns() {
    inParallel(
        16,
        caller -> {
          try (Capstan own = connect()) {
            for (int i = 0; i < 10; i++) {
              numbers(own)
                  .update(
                      "updated",
                      old -> {
                        runs.incrementAndGet();
                        return Optional.of(old.orElse(0L) + 1);
                      });
            }
          }
        });

    assertEquals(160, rows.at(Level.STRONG).get("updated").orElseThrow());
    assertRunsAtMost(2 * 160);
  }

  @Test
  void continuousPlainWritesDoNotStarveATransaction() {
    AtomicBoolean done = new AtomicBoolean();
    inParallel(
        9,
        caller -> {
          while (caller > 0 && !done.get()) {
            rows.put("busy", 0L);
          }
          try {
            for (int i = 0; caller == 0 && i < 10; i++) {
              client.transact(tx -> {
                runs.incrementAndGet();
                tx.put(rows, "busy", tx.get(rows, "busy").orElse(0L) + 1);
              });
            }
          } finally {
            done.set(true);
          }
        });

    assertRunsAtMost(5 * 10);
  }

  /** A batch that waits for the reserved row must not hold a row that the commit will write. */
  @Test
  void batchesDoNotStarveATransactionWithBlindWritesInOtherShards() {
    List<String> keys = IntStream.range(0, 6).mapToObj(i -> "blind/" + i).toList();
    AtomicBoolean done = new AtomicBoolean();
    inParallel(
        5,
        caller -> {
          while (caller > 0 && !done.get()) {
            Batch<String, Long> batch = rows.batch();
            keys.forEach(key -> batch.put(key, 0L));
            batch.commit();
          }
          try {
            for (int i = 0; caller == 0 && i < keys.size(); i++) {
              copyToAll(keys.get(i), keys, done);
            }
          } finally {
            done.set(true);
          }
        });
  }

  private void copyToAll(String source, List<String> keys, AtomicBoolean stopRivals) {
    int limit = 10;
    runs.set(0);
    client.transact(tx -> {
      stopRivals.set(runs.incrementAndGet() > limit);
      long value = tx.get(rows, source).orElse(0L);
      keys.forEach(key -> tx.put(rows, key, value));
    });
    assertRunsAtMost(limit);
  }

  /** The limits leave room for leases that expire on a slow machine. */
  private void assertRunsAtMost(int limit) {
    assertTrue(runs.get() <= limit, runs + " runs");
  }

  private static int count(String prefix) {
    return client.transactAndGet(tx -> tx.scan(rows, prefix).size());
  }

  private static Capstan connect() {
    Capstan opened =
        Capstan.builder().seeds(cluster.addresses()).deadline(Duration.ofMinutes(2)).build();
    opened.connect();
    return opened;
  }

  private static Keyspace<String, Long> numbers(Capstan owner) {
    return owner.keyspace("strong", Codec.utf8(), Codec.number());
  }

  private static void inParallel(int callers, IntConsumer call) {
    CompletableFuture.allOf(
            IntStream.range(0, callers)
                .mapToObj(i ->
                    CompletableFuture.runAsync(
                        () -> call.accept(i), work -> Threads.start("caller-" + i, work)))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }
}
