package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.limits.Limits;
import io.capstan.server.testing.TestNode;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Range reads in transactions, on a node with four shards. */
@SharedNode
@Timeout(180)
class TransactScansTest {
  private static Capstan client;
  private static Capstan other;
  private static Keyspace<String, String> rows;
  private static Keyspace<String, String> theirs;

  private final AtomicInteger runs = new AtomicInteger();

  @BeforeAll
  static void connect(TestNode node) {
    Fixtures.createTagged(node.address, "tagged");
    client = Capstan.builder().seeds(node.address).deadline(Duration.ofMinutes(1)).build();
    other = Capstan.builder().seeds(node.address).deadline(Duration.ofMinutes(1)).build();
    rows = client.keyspace("strong");
    theirs = other.keyspace("strong");
  }

  @AfterAll
  static void close() {
    client.close();
    other.close();
  }

  @Test
  void aScanIsMergedWithOwnWritesAndKeepsExpiries() {
    rows.batch()
        .put("own1", "1")
        .put("own2", "2", Duration.ofHours(1))
        .put("own4", "4", Duration.ofHours(1))
        .commit();
    Entry<String, String> stored = rows.entry("own2").orElseThrow();
    client.transact(tx -> {
      assertEquals(Optional.of(stored), tx.entry(rows, "own2"));
      tx.delete(rows, "own1");
      tx.put(rows, "own3", "3");
      tx.increment(rows, "own4", 10);
      assertEquals(List.of("14", "3"), values(tx.scan(rows.reversed().range("own"), 2)));
      List<Entry<String, String>> all = tx.scan(rows, "own");
      assertEquals(stored, all.get(0));
      assertTrue(all.get(2).version().isPending() && all.get(2).expiresAt().isPresent());
      assertThrows(IllegalStateException.class, all.get(2).version()::number);
      assertEquals(List.of(), tx.scan(rows.range("z", "a")));
    });
    assertEquals(List.of("2", "3", "14"), values(rows.scan("own").toList()));
    assertTrue(rows.entry("own4").orElseThrow().expiresAt().isPresent());
  }

  @Test
  void onlyAPhantomBeforeTheLimitRunsTheBodyAgain() {
    rows.put("queue5", "5");
    client.transact(tx -> {
      tx.put(rows, "head", tx.scan(rows.range("queue"), 1).get(0).key());
      theirs.put(runs.incrementAndGet() == 1 ? "queue3" : "queue4", "v");
    });
    assertEquals(2, runs.get());
    assertEquals(Optional.of("queue3"), rows.get("head"));
  }

  @Test
  void aReaderSucceedsOnItsRetryWhateverItReadsThen() {
    overwrite("first");
    Set<String> seen =
        client.transactAndGet(tx -> {
          Set<String> values =
              new HashSet<>(values(tx.scan(rows.range("busy"), runs.incrementAndGet())));
          overwrite("second" + runs);
          values.add(tx.get(rows, "busy" + (4 + runs.get())).orElseThrow());
          overwrite("third" + runs);
          values.addAll(values(tx.scan(rows.reversed().range("busy"))));
          return values;
        });
    assertEquals(Set.of("third1"), seen);
  }

  @Test
  void concurrentOrdersRespectALimitOnTupleKeys() {
    Keyspace<Key, String> orders = client.keyspace("tagged", Codec.tuple(1), Codec.utf8());
    IntStream.range(0, 12)
        .mapToObj(id ->
            client.transactAsync(tx ->
                tx.scan(orders, Key.of("ann", "open"))
                    .thenAccept(open -> {
                      if (open.size() < 3) {
                        tx.put(orders, Key.of("ann", "open", id), "v");
                      }
                    })))
        .toList()
        .forEach(CompletableFuture::join);
    assertEquals(3, orders.scan(Key.of("ann")).count());
    client.transact(tx ->
        tx.scan(orders.range(Key.of("ann", "open", 0), Key.of("ann", "open", 12)))
            .forEach(order -> tx.delete(orders, order.key())));
    assertEquals(List.of(), client.transactAndGet(tx -> tx.scan(orders.range())));
  }

  @Test
  void decimalAndLongestKeysAreScannedAsOutsideATransaction() {
    Keyspace<Long, String> numbers = client.keyspace("strong", Codec.number(), Codec.utf8());
    numbers.batch().put(2L, "2").put(9L, "9").put(10L, "10").put(300L, "300").commit();
    String longest = "x".repeat(Limits.KEY_BYTES_MAX);
    rows.batch().put(longest, "long").put("xy", "short").commit();
    client.transact(tx -> {
      tx.put(numbers, 40L, "40");
      assertEquals(List.of("10", "2", "9"), values(tx.scan(numbers.range(2L, 11L))));
      assertEquals(List.of("9", "2"), values(tx.scan(numbers.reversed().range(2L, 11L), 2)));
      assertEquals(List.of("long"), values(tx.scan(rows.range("x"), 1)));
    });
    client.transact(tx -> {
      assertEquals(List.of("long"), values(tx.scan(rows.range("x"), 1)));
      assertEquals(List.of("long", "short"), values(tx.scan(rows, "x")));
    });
  }

  @Test
  @Tag("slow")
  void largeValuesAreScannedInPagesAlsoOnARetry() {
    String large = "v".repeat(Limits.VALUE_BYTES_MAX);
    IntStream.range(0, 7).forEach(i -> rows.put("large" + i, large));
    client.transact(tx -> {
      assertEquals(7, tx.scan(rows.reversed().range("large")).size());
      IntStream.range(0, 7)
          .forEach(
              i -> assertEquals(large.length(), tx.get(rows, "large" + i).orElseThrow().length()));
      theirs.put("large" + runs.incrementAndGet(), large);
    });
    assertEquals(2, runs.get());
    client.transact(tx -> tx.scan(rows, "large").forEach(row -> tx.delete(rows, row.key())));
    assertEquals(0, rows.scan("large").count());
  }

  @Test
  @Tag("slow")
  void scannedRowsAreLimited() {
    int limit = Limits.TRANSACTION_ROWS_MAX;
    rows.putAll(
        IntStream.rangeClosed(0, limit)
            .boxed()
            .collect(Collectors.toMap(i -> "many" + i, i -> "v")));
    client.transact(tx -> tx.put(rows, "count", "" + tx.scan(rows.range("many"), limit).size()));
    assertEquals(limit, client.transactAndGet(tx -> tx.scan(rows.range("many"), limit)).size());
    var refused =
        assertThrows(RefusedException.class, () -> client.transact(tx -> tx.scan(rows, "many")));
    assertTrue(refused.toString().contains("10001 rows"), refused::toString);
  }

  private static void overwrite(String value) {
    Batch<String, String> batch = theirs.batch();
    IntStream.range(0, 10).forEach(i -> batch.put("busy" + i, value));
    batch.commit();
  }

  private static <K> List<String> values(List<Entry<K, String>> entries) {
    return entries.stream().map(Entry::value).toList();
  }
}
