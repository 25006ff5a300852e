package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.TestNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests scans and watches of keyspaces that also hold the rows of recipes. */
@SharedNode
@Timeout(120)
class RecipeRowsTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final String AFTER_LIMITERS = "~last";

  private static Capstan client;

  @BeforeAll
  static void start(TestNode node) {
    client = Capstan.builder().seeds(node.address).deadline(MINUTE).build();
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  private static Keyspace<String, Long> numbers(KeyspaceSpec spec) {
    client.keyspaces().ensure(spec);
    return client.keyspace(spec.name(), Codec.utf8(), Codec.number()).at(Level.STRONG);
  }

  private static void useLimiters(Keyspace<?, ?> rows) {
    for (String name : List.of("a", "b", "c")) {
      assertTrue(rows.rateLimiter(name, 10, MINUTE).tryAcquire());
    }
  }

  private static <K> List<K> keys(List<Entry<K, Long>> entries) {
    return entries.stream().map(Entry::key).toList();
  }

  @Test
  void scansOmitLimitersAndStillFillTheirPages() {
    Keyspace<String, Long> rows = numbers(KeyspaceSpec.strong("beside-scans"));
    useLimiters(rows);
    rows.put(AFTER_LIMITERS, 1L);
    List<String> own = List.of(AFTER_LIMITERS);

    assertEquals(own, keys(rows.scan().toList()));
    assertEquals(own, keys(rows.at(Level.SESSION).range().page(1).items()));
    assertEquals(own, keys(rows.range().page(1).items()));
    assertEquals(own, rows.range().keyPage(1).items());
    client.transact(tx -> assertEquals(own, keys(tx.scan(rows.range(), 1))));
    try (Snapshot snapshot = client.snapshot(MINUTE, rows)) {
      assertEquals(own, keys(rows.range().in(snapshot).page(1).items()));
    }
  }

  @Test
  void watchesAndConsumersOmitLimiters() {
    Keyspace<String, Long> rows = numbers(KeyspaceSpec.strong("beside-feed").feed(MINUTE));
    useLimiters(rows);
    rows.put(AFTER_LIMITERS, 1L);

    try (var changes = rows.watch().fromScan().open()) {
      assertEquals(AFTER_LIMITERS, changes.poll(MINUTE).orElseThrow().key());
    }
    CompletableFuture<ChangeEvent<String, Long>> first = new CompletableFuture<>();
    try (var unused = client.consumer("beside", rows).fromScan().listen(first::complete)) {
      assertEquals(AFTER_LIMITERS, first.join().key());
    }
  }

  @Test
  void aScanOfTuplesOmitsTheRowsOfAllRecipes() {
    String name = "beside-tuples";
    numbers(KeyspaceSpec.strong(name).hashTags().history(MINUTE)).put("{old}rate", 1L);
    var rows = client.keyspace(name, Codec.tuple(1), Codec.number()).at(Level.STRONG);
    useLimiters(rows);
    rows.queue("jobs").add(1L);
    rows.put(Key.of("acme", 1), 1L);

    try (Hold unused = rows.lock("billing", MINUTE).acquire()) {
      assertEquals(List.of(Key.of("acme", 1)), keys(rows.scan().toList()));
    }
  }

  @Test
  void anApplicationsRowWithTheKeyOfARecipeIsNotOmitted() {
    Keyspace<String, Long> rows = numbers(KeyspaceSpec.strong("beside-own"));
    rows.put("{loan}rate", 5L);
    assertEquals(List.of("{loan}rate"), keys(rows.scan().toList()));

    client.keyspace(rows.name()).put("{loan}rate", "high");
    assertThrows(CodecException.class, () -> rows.scan().toList());
  }
}
