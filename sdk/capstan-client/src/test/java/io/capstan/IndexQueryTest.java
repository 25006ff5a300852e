package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.TestNode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

/** Tests the queries of secondary indexes in a real cluster. */
@SharedNode
@Timeout(60)
class IndexQueryTest {
  private static final Instant NOON = Instant.parse("2026-03-05T12:00:00Z");

  private static Capstan client;
  private static Keyspace<Key, Order> orders;
  private static IndexQuery<Key, Order> open;

  enum Status {
    OPEN,
    PAID
  }

  record Order(int id, Status status, Instant placed, List<String> labels) {}

  /** Stores ten orders. Ann has the even ones, and every third one is paid. */
  @BeforeAll
  static void start(TestNode node) {
    client = Capstan.builder().seeds(node.address).deadline(Duration.ofSeconds(30)).build();
    KeyspaceSpec spec = KeyspaceSpec.strong("orders").hashTags();
    client.keyspaces().ensure(spec);
    orders = client.keyspace("orders", Codec.tuple(1), Codec.json(Order.class));
    for (int id = 0; id < 10; id++) {
      Status status = id % 3 == 0 ? Status.PAID : Status.OPEN;
      List<String> labels = id < 2 ? List.of("gift", "gift-wrap") : List.of();
      orders.put(
          Key.of(id % 2 == 0 ? "ann" : "user" + id, id), new Order(id, status, at(id), labels));
    }
    client
        .keyspaces()
        .ensure(spec.index("by-status", "/status", "/placed").index("by-label", "/labels"));
    open = orders.index("by-status").equal(Status.OPEN);
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  /** Returns times whose texts have different precisions, and so do not sort. */
  private static Instant at(int id) {
    return NOON.plusMillis(500L * id);
  }

  private static List<Integer> ids(IndexQuery<Key, Order> query) {
    return query.entries().map(row -> row.value().id()).toList();
  }

  @Test
  void conditionsSelectRowsInTheOrderOfTheFields() {
    assertEquals(List.of(1, 2, 4, 5, 7, 8, 0, 3, 6, 9), ids(orders.index("by-status")));
    assertEquals(List.of(2, 4, 5), ids(open.between(at(2), at(7))));
    assertEquals(List.of(7, 8), ids(open.atLeast(at(7))));
    assertEquals(List.of(2, 1), ids(open.below(at(4)).reversed()));
    assertEquals(List.of(5), ids(open.equal(at(5))));
    assertEquals(List.of(), ids(open.between(at(7), at(2))));
    assertEquals(List.of(9, 6, 3, 0), ids(orders.reversed().index("by-status").startsWith("P")));
    assertEquals(List.of(2, 4, 8), ids(open.within(Key.of("ann"))));
    assertEquals(List.of(0, 1), ids(orders.index("by-label").startsWith("gift")));
  }

  @Test
  void pagesContinueFromUrlSafePositionsInBothDirections() {
    for (IndexQuery<Key, Order> query : List.of(open, open.reversed())) {
      RowPage<Key> page = query.keyPageAsync(4).join();
      List<Key> keys = new ArrayList<>(page.items());
      String position = page.next().orElseThrow();
      assertTrue(position.matches("[\\w-]+"), position);
      query.from(position).pageAsync(4).join().items().forEach(row -> keys.add(row.key()));

      assertEquals(4, page.items().size());
      assertEquals(query.keys().toList(), keys);
      assertRefused(Failure.INVALID_ARGUMENT, () -> query.reversed().from(position).page(1));
      assertRefused(Failure.INVALID_ARGUMENT, () -> query.reversed().from(position).keys());
      assertRefused(Failure.INVALID_ARGUMENT, () -> orders.range().from(position));
    }
    assertRefused(Failure.TOKEN_MALFORMED, () -> open.from("nonsense"));
  }

  @Test
  void aBoundMayMoveBetweenPages() {
    String position = open.atLeast(at(0)).page(2).next().orElseThrow();

    assertEquals(List.of(4, 5, 7, 8), ids(open.atLeast(at(1)).from(position)));
  }

  @Test
  void aQueryHasTheLevelAndReceiptsOfItsView() {
    for (Level level : List.of(Level.STRONG, Level.SESSION, Level.EVENTUAL)) {
      List<Receipt> receipts = new CopyOnWriteArrayList<>();
      var view = orders.at(level).in(client.newSession()).receipts(receipts::add);

      assertEquals(6, view.index("by-status").equal("OPEN").page(20).items().size());
      assertEquals(level.toString(), receipts.get(0).level());
    }
  }

  @Test
  void aSnapshotAndALargeStrongPageIgnoreLaterWrites() {
    client.keyspaces().ensure(KeyspaceSpec.strong("numbers").index("by-value", ""));
    Keyspace<String, Long> numbers = client.keyspace("numbers", Codec.utf8(), Codec.number());
    Map<String, Long> all =
        IntStream.range(0, 1100).boxed().collect(Collectors.toMap(i -> "k" + i, Long::valueOf));
    numbers.putAll(all).orThrow();

    try (Snapshot snapshot = client.snapshot(Duration.ofMinutes(1), numbers)) {
      numbers.put("k0", 5000L);
      var first = numbers.index("by-value").below(2);
      assertEquals(List.of("k0", "k1"), first.in(snapshot).keys().toList());
      assertEquals(List.of("k1"), first.keys().toList());
    }

    // A page that is not one snapshot could have this row twice, or not at all.
    AtomicBoolean moving = new AtomicBoolean(true);
    CompletableFuture<Void> mover =
        CompletableFuture.runAsync(
            () -> {
              for (long i = 0; moving.get(); i++) {
                numbers.put("k0", i % 2 * 5000);
              }
            },
            task -> new Thread(task).start());
    try {
      for (int i = 0; i < 10; i++) {
        List<String> keys = numbers.at(Level.STRONG).index("by-value").keyPage(2000).items();
        assertEquals(all.size(), keys.size());
      }
    } finally {
      moving.set(false);
    }
    mover.join();
  }

  @Test
  void aQueryInATransactionIsRefusedByName() {
    for (Runnable read : List.<Runnable>of(() -> open.page(1), () -> open.keys())) {
      var refused =
          assertThrows(IllegalStateException.class, () -> client.transact(tx -> read.run()));
      assertTrue(
          refused.getMessage().startsWith("this query would not be part of the transaction"));
    }
  }

  @Test
  void mistakesAreErrorsRatherThanEmptyResults() {
    assertRefused(Failure.INDEX_UNKNOWN, () -> orders.index("by-state").page(1));
    assertRefused(Failure.INVALID_ARGUMENT, () -> open.equal(NOON, 3).page(1));
    assertRefused(Failure.INVALID_ARGUMENT, () -> open.between(1, "z").page(1));
    assertRefused(
        Failure.OPERATION_UNSUPPORTED, () -> client.keyspace("eventual").index("i").page(1));
    assertThrows(IllegalStateException.class, () -> open.atLeast(NOON).equal("a"));
    assertThrows(IllegalStateException.class, () -> open.below(NOON).startsWith("a"));
    assertThrows(IllegalStateException.class, () -> open.atLeast(NOON).between(NOON, NOON));
    assertThrows(IllegalArgumentException.class, () -> open.page(0));
  }

  private static void assertRefused(Failure expected, Executable call) {
    assertEquals(expected, assertThrows(RefusedException.class, call).failure());
  }
}
