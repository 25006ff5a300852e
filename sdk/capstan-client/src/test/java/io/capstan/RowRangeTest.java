package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.limits.Limits;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests resumable and keys-only scans in a real cluster. */
@SharedNode
@Timeout(60)
class RowRangeTest {
  private static final Duration DEADLINE = Duration.ofSeconds(30);
  private static final List<String> KEYS = List.of("a:1", "a:2", "a:3", "a:4", "a:5");

  private static TestNode node;
  private static Capstan client;
  private static Keyspace<String, String> rows;

  @BeforeAll
  static void start(TestNode shared) {
    node = shared;
    client = Capstan.builder().seeds(node.address).deadline(DEADLINE).build();
    rows = client.keyspace("strong");
    for (String name : List.of("strong", "eventual")) {
      KEYS.forEach(key -> client.keyspace(name).put(key, "value of " + key));
      client.keyspace(name).put("b", "outside");
    }
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  private static <K> List<K> keysInPagesOfTwo(RowRange<K, String> range) {
    RowPage<K> page = range.keyPage(2);
    List<K> keys = new ArrayList<>(page.items());
    while (page.next().isPresent()) {
      assertEquals(2, page.items().size());
      page = range.from(page.next().get()).keyPage(2);
      keys.addAll(page.items());
    }
    return keys;
  }

  @Test
  void tupleKeysGiveACustomersLatestRowsAndSpareASimilarName() {
    client.keyspaces().ensure(KeyspaceSpec.eventual("feed").hashTags());
    for (String name : List.of("strong", "eventual", "feed")) {
      Keyspace<Key, String> orders = client.keyspace(name, Codec.tuple(1), Codec.utf8());
      List.of(-3, 9, 10, 100).forEach(n -> orders.put(Key.of("ann", n), "order " + n));
      orders.put(Key.of("anna", 50), "another customer's");

      assertEquals(
          List.of(Key.of("ann", 100), Key.of("ann", 10), Key.of("ann", 9), Key.of("ann", -3)),
          keysInPagesOfTwo(orders.reversed().range(Key.of("ann"))));
      assertEquals(2, orders.deleteRange(Key.of("ann", -5), Key.of("ann", 10)));
      assertEquals(2, orders.deletePrefix(Key.of("ann")));
      assertEquals(1, orders.deletePrefix(Key.of("anna")));
    }
  }

  @Test
  void numberKeysAreScannedAndDeletedByTheirNumericBounds() {
    for (String name : List.of("strong", "eventual")) {
      Keyspace<Long, String> numbers = client.keyspace(name, Codec.number(), Codec.utf8());
      List<Long> all = LongStream.range(-120, 320).boxed().toList();
      numbers.putAll(all.stream().collect(Collectors.toMap(key -> key, key -> "row"))).orThrow();

      assertEquals(inTextOrder(5, 20), numbers.scan(5L, 20L).map(Entry::key).toList());
      assertEquals(inTextOrder(-12, 11), keysInPagesOfTwo(numbers.range(-12L, 11L)));
      assertEquals(List.of(9L, 8L, 11L, 10L), keysInPagesOfTwo(numbers.reversed().range(8L, 12L)));
      assertEquals(all.size(), numbers.scan(Long.MIN_VALUE, Long.MAX_VALUE).count());
      assertEquals(0, numbers.deleteRange(20L, 5L));
      assertEquals(2, numbers.deleteRange(1L, 3L));
      assertEquals(
          3, client.keyspace(name, Codec.json(Integer.class), Codec.utf8()).deleteRange(9, 12));

      Set<Long> deleted = new HashSet<>(all);
      deleted.removeAll(numbers.getAll(all).keySet());
      assertEquals(Set.of(1L, 2L, 9L, 10L, 11L), deleted);
      assertEquals(all.size() - 5, numbers.deleteRange(Long.MIN_VALUE, Long.MAX_VALUE));
    }
  }

  private static List<Long> inTextOrder(long start, long end) {
    return LongStream.range(start, end)
        .boxed()
        .sorted(Comparator.comparing(String::valueOf))
        .toList();
  }

  @Test
  void aRangeWithinOneHashTagNeedsOneShard() {
    Fixtures.createTagged(node.address, "tagged");
    List<Receipt> receipts = new CopyOnWriteArrayList<>();
    Keyspace<String, String> counted = client.keyspace("tagged").receipts(receipts::add);
    for (String tag : List.of("{ann}", "{bob}", "x{cy}")) {
      KEYS.forEach(key -> client.keyspace("tagged").put(tag + key, "order"));
      receipts.clear();

      assertEquals(5, counted.scan(tag).count());
      assertEquals(2, counted.reversed().scan(tag + "a:2", tag + "a:4").count());
      assertEquals(5, counted.deletePrefix(tag + "a"));
      assertEquals(3, receipts.size());
    }
  }

  @Test
  void aRangeCoversAllShardsOfAKeyspaceThatWasRecreatedWithoutHashTags() {
    Fixtures.createTagged(node.address, "recreated");
    try (Capstan scanning = Capstan.builder().seeds(node.address).deadline(DEADLINE).build();
        Capstan deleting = Capstan.builder().seeds(node.address).deadline(DEADLINE).build();
        CapstanClient operator =
            CapstanClient.builder().seeds(node.address).deadline(DEADLINE).build()) {
      assertEquals(0, scanning.keyspace("recreated").scan("{ann}").count());
      assertEquals(0, deleting.keyspace("recreated").deletePrefix("{ann}"));
      operator.admin().dropKeyspace("recreated").toCompletableFuture().join();
      operator
          .admin()
          .createKeyspace("recreated", Mode.MODE_STRONG, KeyspaceOptions.getDefaultInstance())
          .toCompletableFuture()
          .join();
      KEYS.forEach(key -> client.keyspace("recreated").put("{ann}" + key, "order"));

      assertEquals(5, scanning.keyspace("recreated").scan("{ann}").count());
      assertEquals(5, deleting.keyspace("recreated").deletePrefix("{ann}"));
    }
  }

  @Test
  void pagesCoverARangeOnceInBothOrdersAndModes() {
    for (String name : List.of("strong", "eventual")) {
      Keyspace<String, String> keyspace = client.keyspace(name);
      assertEquals(KEYS, keysInPagesOfTwo(keyspace.range("a:")), name);
      assertEquals(
          List.of("a:4", "a:3", "a:2"),
          keysInPagesOfTwo(keyspace.reversed().range("a:2", "a:5")),
          name);
    }
  }

  @Test
  void anotherClientResumesFromTheTextOfAPosition() {
    RowPage<Entry<String, String>> first = rows.range("a:").page(3);
    assertEquals("value of a:3", first.items().get(2).value());
    String position = first.next().orElseThrow();
    assertTrue(position.matches("[\\w-]+"), position);
    try (Capstan other = Capstan.open(node.address)) {
      RowRange<String, String> rest = other.keyspace("strong").async().range("a:").from(position);
      RowPage<Entry<String, String>> last = rest.pageAsync(10).join();
      assertEquals(List.of("a:4", "a:5"), last.items().stream().map(Entry::key).toList());
      assertEquals(Optional.empty(), last.next());
      assertEquals(last.items(), rest.entries().toList());
    }
  }

  @Test
  void aPageMayNeedSeveralRequests() {
    int size = Limits.SCAN_ROWS_MAX + 1;
    List<String> keys = IntStream.rangeClosed(0, size).mapToObj("many:%05d"::formatted).toList();
    rows.putAll(keys.stream().collect(Collectors.toMap(key -> key, key -> ""))).orThrow();
    RowPage<String> page = rows.range("many:").keyPage(size);
    assertEquals(keys.subList(0, size), page.items());
    assertEquals(
        keys.subList(size, size + 1),
        rows.range("many:").from(page.next().orElseThrow()).keys().toList());
  }

  @Test
  void keysAreReadWithoutDecodingValues() {
    RowRange<String, Long> numbers =
        client.keyspace("strong", Codec.utf8(), Codec.number()).range("a:");
    assertThrows(CodecException.class, () -> numbers.page(1));
    assertEquals(KEYS, numbers.keys().toList());
  }

  @Test
  void aPositionNeverLeadsOutsideItsRange() {
    String forward = rows.range("a:1", "a:5").keyPage(1).next().orElseThrow();
    String backward = rows.reversed().range("a:1", "a:5").keyPage(1).next().orElseThrow();
    assertThrows(RefusedException.class, () -> rows.range("a:3", "a:5").from(forward));
    assertThrows(RefusedException.class, () -> rows.reversed().range("a:1", "a:3").from(backward));
    assertThrows(RefusedException.class, () -> rows.range("a:1", "a:5").from(backward));
    assertThrows(RefusedException.class, () -> rows.range("b").from(forward));
    assertEquals(
        Failure.TOKEN_MALFORMED,
        assertThrows(RefusedException.class, () -> rows.range().from("garbage")).failure());
    assertThrows(IllegalArgumentException.class, () -> rows.range().page(0));
  }
}
