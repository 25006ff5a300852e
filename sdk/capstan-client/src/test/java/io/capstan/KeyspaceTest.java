package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

/** Tests each operation on a real node. Every test uses its own keys. */
@SharedNode
@Timeout(60)
class KeyspaceTest {
  private static final Duration LONG = Duration.ofHours(1);

  private static TestNode node;
  private static Capstan client;
  private static Keyspace<String, String> rows;

  @BeforeAll
  static void start(TestNode shared) {
    node = shared;
    client = Capstan.builder().seeds(node.address).deadline(Duration.ofSeconds(30)).build();
    rows = client.keyspace("strong");
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  record Order(String customer, int euros) {}

  @Test
  void recordsRoundTripThroughTheJsonCodec() {
    Keyspace<String, Order> orders =
        client.keyspace("strong", Codec.utf8(), Codec.json(Order.class));
    orders.put("order:1", new Order("ann", 5));
    assertEquals(Optional.of(new Order("ann", 5)), orders.get("order:1"));
    assertEquals(Optional.empty(), orders.get("order:2"));
  }

  @Test
  void aDecodingErrorNamesTheKeyAndKeyspace() {
    rows.put("text", "no number");
    Keyspace<String, Long> numbers = client.keyspace("strong", Codec.utf8(), Codec.number());
    CodecException failure = assertThrows(CodecException.class, () -> numbers.get("text"));
    assertTrue(
        failure.toString().contains("the value of text in keyspace strong (9 bytes)"),
        failure::toString);
  }

  @Test
  void aFailedPutIfAbsentReturnsTheCurrentRow() {
    assertTrue(rows.putIfAbsent("lock", "ann", LONG).applied());
    Conditional<String> second = rows.putIfAbsent("lock", "bob", LONG);
    assertFalse(second.applied());
    assertEquals(Optional.of("ann"), second.present());
    assertEquals(second.version(), rows.entry("lock").map(Entry::version));
  }

  @Test
  void replaceAndDeleteCanBeConditionalOnAVersion() {
    Version first = rows.put("versioned", "1");
    Conditional<String> replaced = rows.replace("versioned", first, "2");
    assertTrue(replaced.applied());
    Version second = replaced.version().orElseThrow();
    assertTrue(second.compareTo(first) > 0);
    assertTrue(second.number() > first.number());
    assertEquals(Optional.of("2"), rows.delete("versioned", first).present());
    assertTrue(rows.delete("versioned", second).applied());
    assertFalse(rows.exists("versioned"));
  }

  @Test
  void writesCanBeConditionalOnAValueOrOnPresence() {
    assertFalse(rows.putIfPresent("state", "open").applied());
    rows.put("state", "new");
    assertTrue(rows.putIfPresent("state", "open", LONG).applied());
    assertEquals(Optional.of("open"), rows.replaceValue("state", "new", "paid").present());
    assertTrue(rows.replaceValue("state", "open", "paid").applied());
    assertEquals(Optional.of("paid"), rows.deleteValue("state", "open").present());
    assertTrue(rows.deleteValue("state", "paid").applied());
    assertFalse(rows.exists("state"));
  }

  @Test
  void concurrentUpdatesLoseNoWrites() {
    int each = 50;
    List<Thread> writers =
        IntStream.range(0, 3)
            .mapToObj(writer ->
                new Thread(() -> {
                  for (int i = 0; i < each; i++) {
                    rows.update("list", before -> Optional.of(before.orElse("") + "x"));
                  }
                }))
            .toList();
    writers.forEach(Thread::start);
    writers.forEach(KeyspaceTest::join);
    assertEquals("x".repeat(3 * each), rows.get("list").orElseThrow());
  }

  @Test
  void anUpdateRunsOnTheCallingThreadKeepsTheTtlAndMayDelete() {
    rows.put("updated", "v", LONG);
    Thread here = Thread.currentThread();
    Optional<String> after =
        rows.update(
            "updated",
            before -> {
              assertEquals(here, Thread.currentThread());
              assertTrue(rows.exists("updated"), "the function may make blocking calls");
              return before.map(value -> value + "w");
            });
    assertEquals(Optional.of("vw"), after);
    assertTrue(rows.entry("updated").orElseThrow().expiresAt().isPresent());
    assertEquals(Optional.empty(), rows.update("updated", before -> Optional.empty()));
    assertFalse(rows.exists("updated"));
    IllegalStateException own = new IllegalStateException("the function's own");
    assertEquals(
        own,
        assertThrows(
            IllegalStateException.class,
            () ->
                rows.update(
                    "updated",
                    before -> {
                      throw own;
                    })));
  }

  private static void join(Thread thread) {
    try {
      thread.join();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void getAndSetAndGetAndDeleteReturnThePreviousValue() {
    assertEquals(Optional.empty(), rows.getAndSet("swap", "a"));
    assertEquals(Optional.of("a"), rows.getAndSet("swap", "b"));
    assertEquals(Optional.of("b"), rows.getAndDelete("swap"));
    assertEquals(Optional.empty(), rows.getAndDelete("swap"));
  }

  @Test
  void aPreviousValueTooLargeForTheResponseIsStillReturned() {
    String large = "x".repeat(1 << 20);
    rows.put("large", large);
    assertEquals(Optional.of(large), rows.getAndSet("large", large, LONG));
    assertTrue(rows.entry("large").orElseThrow().expiresAt().isPresent());
    assertEquals(Optional.of(large), rows.getAndDelete("large"));
    assertFalse(rows.exists("large"));
  }

  @Test
  void onlyTheFirstIncrementSetsTheTtl() {
    assertEquals(2, rows.increment("count", 2, LONG));
    assertEquals(3, rows.increment("count", 1, Duration.ofMillis(1)));
    assertEquals(3, rows.increment("count", 0));
    assertEquals(1, rows.increment("short", 1, Duration.ofMillis(1)));
    Await.until("the count is gone", () -> !rows.exists("short"));
    assertEquals(1, rows.increment("short", 1));
  }

  @Test
  void touchAndPersistChangeTheTtlAndKeepTheValue() {
    rows.put("touched", "v", LONG);
    assertTrue(rows.persist("touched"));
    assertTrue(rows.entry("touched").orElseThrow().expiresAt().isEmpty());
    assertEquals(Optional.of("v"), rows.get("touched"));
    assertTrue(rows.touch("touched", Duration.ofMillis(1)));
    Await.until("the row is gone", () -> !rows.exists("touched"));
    assertFalse(rows.touch("touched", LONG));
  }

  @Test
  void bulkOperationsWorkAcrossShards() {
    Map<String, String> many = new LinkedHashMap<>();
    IntStream.range(0, 1500).forEach(i -> many.put("many:%04d".formatted(i), "v" + i));
    PutAllResult<String> put = rows.putAll(many);
    put.orThrow();
    assertEquals(many.keySet(), put.written().keySet());
    List<String> wanted = new ArrayList<>(many.keySet());
    wanted.add("many:none");
    assertEquals(many, rows.getAll(wanted));
    assertEquals(List.copyOf(many.values()), rows.scan("many:").map(Entry::value).toList());
    assertEquals(
        List.of("v7", "v8"), rows.scan("many:0007", "many:0009").map(Entry::value).toList());
    assertEquals(
        List.of("v1499", "v1498"),
        rows.reversed().scan("many:").limit(2).map(Entry::value).toList());
    assertEquals(
        List.of("v8", "v7"),
        rows.reversed().scan("many:0007", "many:0009").map(Entry::value).toList());
    assertEquals(2, rows.deleteRange("many:0007", "many:0009"));
    assertEquals(1498, rows.deletePrefix("many:"));
    assertEquals(0, rows.scan("many:").count());
  }

  @Test
  void aRangeWithoutAnyBoundIsNotDeleted() {
    rows.put("stays", "v");
    assertThrows(IllegalArgumentException.class, () -> rows.deletePrefix(""));
    assertThrows(IllegalArgumentException.class, () -> rows.deleteRange("", ""));
    assertTrue(rows.exists("stays"));
  }

  @Test
  void anOversizedRowDoesNotFailTheRestOfAPutAll() {
    Map<String, String> two = Map.of("fits", "v", "fits not", "v".repeat((1 << 20) + 1));
    PutAllResult<String> put = rows.putAll(two);
    assertEquals(List.of("fits"), List.copyOf(put.written().keySet()));
    assertEquals(Set.of("fits not"), put.failed().keySet());
    RefusedException thrown = assertThrows(RefusedException.class, put::orThrow);
    assertTrue(
        thrown.toString().contains("put of strong/fits not: LIMIT_EXCEEDED"), thrown::toString);
  }

  @Test
  void anEncodingFailureAbortsAPutAllBeforeAnyWrite() {
    Codec<String> noDigits =
        Codec.of(
            text -> {
              if (text.matches("\\d+")) {
                throw new IllegalArgumentException("digits");
              }
              return Codec.utf8().encode(text);
            },
            Codec.utf8()::decode);
    Keyspace<String, String> picky = client.keyspace("strong", Codec.utf8(), noDigits);
    Map<String, String> two = new LinkedHashMap<>(Map.of("encoded", "v"));
    two.put("not encoded", "12");
    assertThrows(IllegalArgumentException.class, () -> picky.putAll(two));
    assertFalse(rows.exists("encoded"));
  }

  @Test
  void aBatchWithOneHashTagIsAtomic() {
    Fixtures.createTagged(node.address, "tagged");
    Keyspace<String, String> tagged = client.keyspace("tagged");
    for (int job = 0; job < 20; job++) {
      String lock = "{job" + job + "}:lock";
      String fence = "{job" + job + "}:fence";
      Conditional<String> taken =
          tagged.batch().putIfAbsent(lock, "me", LONG).increment(fence, 1).commit();
      assertTrue(taken.applied());
      assertEquals(taken.version(), tagged.entry(lock).map(Entry::version));
      Conditional<String> again =
          tagged.batch().putIfAbsent(lock, "you", LONG).increment(fence, 1).commit();
      assertFalse(again.applied());
      assertEquals(Optional.of("1"), tagged.get(fence));
    }
    assertEquals(40, tagged.scan().count());
  }

  @Test
  void aBatchMayDependOnValues() {
    Fixtures.createTagged(node.address, "orders");
    Keyspace<String, String> orders = client.keyspace("orders");
    orders.batch().put("{7}:state", "open").put("{7}:lock", "me").commit();
    assertFalse(
        orders
            .batch()
            .put("{7}:paid", "5")
            .replaceValue("{7}:state", "new", "x")
            .commit()
            .applied());
    assertFalse(orders.batch().putIfPresent("{7}:none", "x").commit().applied());
    assertTrue(
        orders
            .batch()
            .replaceValue("{7}:state", "open", "paid")
            .deleteValue("{7}:lock", "me")
            .commit()
            .applied());
    assertEquals(
        List.of("paid"), orders.scan().map(Entry::value).toList(), "no lock, and no payment");
  }

  @Test
  void unsupportedEventualOperationsSuggestAnAlternative() {
    Keyspace<String, String> eventual = client.keyspace("eventual");
    Map<String, Executable> refused =
        Map.of(
            "put the value again with the new time to live",
            () -> eventual.touch("k", LONG),
            "use get and then put",
            () -> eventual.update("k", before -> before),
            "get the row and then write it",
            () -> eventual.getAndDelete("k"),
            "use a put instead (the last write wins)",
            () -> eventual.putIfPresent("k", "v"));
    refused.forEach((advice, verb) -> {
      RefusedException thrown = assertThrows(RefusedException.class, verb);
      assertEquals(Failure.OPERATION_UNSUPPORTED, thrown.failure());
      assertTrue(thrown.toString().contains(advice), thrown::toString);
    });
  }

  @Test
  void anEventualKeyspaceDeletesARangeToo() {
    Keyspace<String, String> eventual = client.keyspace("eventual");
    IntStream.range(0, 300).forEach(i -> eventual.put("range:" + i, "v"));
    eventual.put("other", "v");
    assertEquals(300, eventual.deletePrefix("range:"));
    assertEquals(List.of("other"), eventual.scan().map(Entry::key).toList());
  }

  @Test
  void getOrLoadLoadsOnlyOnAMiss() {
    assertEquals("loaded cached", rows.getOrLoad("cached", key -> "loaded " + key, LONG));
    assertEquals("loaded cached", rows.getOrLoad("cached", key -> "again", LONG));
  }

  @Test
  void getOrLoadReportsARefusedPut() {
    String tooLarge = "x".repeat(2 << 20);
    assertThrows(RefusedException.class, () -> rows.getOrLoad("large", key -> tooLarge, LONG));
    CompletableFuture<String> refused =
        rows.async().getOrLoad("large", key -> CompletableFuture.completedFuture(tooLarge), LONG);
    assertInstanceOf(
        RefusedException.class, assertThrows(CompletionException.class, refused::join).getCause());
    assertEquals(
        "small",
        rows.async()
            .getOrLoad("large", key -> CompletableFuture.completedFuture("small"), LONG)
            .join());
    assertEquals(Optional.of("small"), rows.get("large"));
  }

  @Test
  void aReceiptReportsTheLevelAndTheServingNode() {
    List<Receipt> receipts = new ArrayList<>();
    rows.receipts(receipts::add).at(Level.STRONG).get("any");
    assertEquals("STRONG", receipts.get(0).level());
    assertEquals("n1", receipts.get(0).servedBy());
  }

  @Test
  void anotherClientResumesASessionFromItsText() {
    Session user = client.newSession();
    rows.in(user).put("mine", "v");
    try (Capstan other = Capstan.open(node.address)) {
      Session same = Session.parse(user.text());
      assertEquals(Optional.of("v"), other.keyspace("strong").in(same).get("mine"));
    }
    assertThrows(RefusedException.class, () -> Session.parse(user.text().substring(3)));
  }
}
