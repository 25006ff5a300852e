package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.session.SessionToken;
import io.capstan.v1.ListSnapshotsRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

/** Held snapshots and STRONG pages, on a node with several shards. */
@SharedNode
@Timeout(120)
class SnapshotTest {
  private static final Duration LIFETIME = Duration.ofMinutes(5);

  private static String address;
  private static Capstan client;
  private static Keyspace<String, String> rows;
  private static Keyspace<Long, String> numbers;

  @BeforeAll
  static void open(TestNode node) {
    address = node.address;
    Fixtures.createTagged(node.address, "numbers");
    Fixtures.createWithHistory(node.address, "revisions", false);
    client = Capstan.builder().seeds(node.address).deadline(Duration.ofMinutes(1)).build();
    rows = client.keyspace("strong").at(Level.STRONG);
    numbers = client.keyspace("numbers", Codec.number(), Codec.utf8()).at(Level.STRONG);
  }

  @AfterAll
  static void close() {
    client.close();
  }

  @Test
  void aPageHasNoRowsThatWereReadForAnEarlierOne() {
    write("a", 300, "old");
    Scan<String, String> scan = rows.async().scan("a");
    assertEquals(256, scan.next().join().size());
    write("a", 300, "new");

    assertEquals(Collections.nCopies(44, "new"), values(scan.next().join().stream()));
    assertEquals(List.of(), scan.next().join());
  }

  @Test
  void aSnapshotPrintsTheIdThatAnAdministratorSees(TestNode node) {
    try (Snapshot snapshot = client.snapshot(LIFETIME, rows)) {
      List<String> listed =
          node
              .admin()
              .listSnapshots(ListSnapshotsRequest.getDefaultInstance())
              .getSnapshotsList()
              .stream()
              .map(held -> "Snapshot[" + HexFormat.of().toHexDigits(held.getId()) + "]")
              .toList();
      assertTrue(listed.contains(snapshot.toString()), snapshot + " is not in " + listed);
    }
  }

  @Test
  void anInterruptedCallLeavesNoSnapshot(TestNode node) {
    Thread.currentThread().interrupt();
    try {
      client.snapshot(Duration.ofDays(1), numbers).close();
    } catch (InterruptedRequestException expected) {
      // The call fails unless its response arrives before it waits.
    }
    assertTrue(Thread.interrupted());
    client.snapshot(LIFETIME, numbers).close(); // gives the first call time to finish

    Await.until(
        "the snapshot is released",
        () ->
            node
                .admin()
                .listSnapshots(ListSnapshotsRequest.getDefaultInstance())
                .getSnapshotsList()
                .stream()
                .noneMatch(held -> held.getKeyspacesList().equals(List.of("numbers"))));
  }

  @Test
  void aSnapshotOfTwoKeyspacesIgnoresLaterWrites() {
    List<String> keys = write("b", 300, "old");
    numbers.put(-1L, "old");
    try (Snapshot snapshot = client.snapshot(LIFETIME, rows, numbers)) {
      write("b", 400, "new");
      numbers.delete(-1L);

      assertEquals(Collections.nCopies(300, "old"), values(snapshot.scan(rows, "b")));
      assertEquals(Optional.of("old"), snapshot.get(numbers, -1L));
      List<String> many = Stream.concat(keys("b", 800).stream(), keys.stream()).toList();
      assertEquals(keys, List.copyOf(snapshot.getAll(rows, many).keySet()));
      RowRange<String, String> backward = rows.reversed().range("b").in(snapshot);
      RowPage<String> first = backward.keyPage(299);
      assertEquals(keys.get(299), first.items().get(0));
      assertEquals(List.of("old"), values(backward.from(first.next().orElseThrow()).entries()));
    }
  }

  @Test
  void theLargestValuesTakeSeveralResponses() {
    String large = "x".repeat(1 << 20);
    keys("c", 5).forEach(key -> rows.put(key, large));
    assertEquals(keys("c", 4), rows.range("c").page(4).items().stream().map(Entry::key).toList());
    try (Snapshot snapshot = client.snapshot(LIFETIME, rows)) {
      rows.deletePrefix("c");
      assertEquals(5, snapshot.getAll(rows, keys("c", 5)).size());
      assertEquals(
          5, snapshot.scan(rows.reversed(), "c").filter(row -> row.value().equals(large)).count());
    }
  }

  @Test
  void filteredPagesMatchThoseOfEachShard() {
    numbers.putAll(
        IntStream.range(0, 700).boxed().collect(Collectors.toMap(i -> (long) i, i -> "v")));
    for (var view : List.of(numbers, numbers.reversed())) {
      for (int size : List.of(7, 100)) {
        List<Long> paged = new ArrayList<>();
        RowRange<Long, String> range = view.range(3L, 65L);
        for (var rest = Optional.of(range); rest.isPresent(); ) {
          RowPage<Long> page = rest.get().keyPage(size);
          paged.addAll(page.items());
          rest = page.next().map(range::from);
        }
        assertEquals(62, paged.size());
        assertEquals(view.at(Level.SESSION).range(3L, 65L).keys().toList(), paged);
      }
    }
  }

  @Test
  void aPageHasAReceiptAndAdvancesItsSession() {
    write("d", 20, "v");
    Session session = client.newSession();
    List<Receipt> receipts = new ArrayList<>();
    assertEquals(20, rows.in(session).receipts(receipts::add).scan("d").count());

    assertEquals(1, receipts.size());
    SessionToken seen = session.raw().token();
    try (var raw = CapstanClient.builder().seeds(address).build()) {
      raw.cluster()
          .toCompletableFuture()
          .join()
          .shards()
          .forEach(shard -> assertTrue(seen.strongFloor(shard.getLineage()) > 0));
    }
  }

  @Test
  void aSnapshotEndsWithItsLifetime() {
    try (Snapshot snapshot = client.snapshot(Duration.ofMillis(200), rows)) {
      Await.until(
          "the snapshot has expired",
          () ->
              rows.range("e")
                  .in(snapshot)
                  .pageAsync(1)
                  .handle((page, failure) -> failure != null)
                  .join());
      assertRefused(Failure.SNAPSHOT_EXPIRED, "", () -> snapshot.get(rows, "e"));
    }
  }

  @Test
  void aRecreatedKeyspaceIsNotInTheSnapshot() {
    Fixtures.createTagged(address, "recreated");
    var recreated = client.keyspace("recreated");
    recreated.put("k", "old");
    try (Snapshot snapshot = client.snapshot(LIFETIME, recreated)) {
      client.keyspaces().drop("recreated");
      Fixtures.createTagged(address, "recreated");
      assertThrows(RefusedException.class, () -> snapshot.scan(recreated).toList());
    }
  }

  @Test
  void misuseIsRefusedByName() {
    assertRefused(
        Failure.OPERATION_UNSUPPORTED,
        "'eventual' is EVENTUAL",
        () -> client.snapshot(LIFETIME, rows, client.keyspace("eventual")));
    assertRefused(
        Failure.OPERATION_UNSUPPORTED,
        "'revisions' has history",
        () -> client.snapshot(LIFETIME, client.keyspace("revisions")));
    assertRefused(
        Failure.KEYSPACE_UNKNOWN,
        "absent",
        () -> client.snapshot(LIFETIME, rows, client.keyspace("absent")));
    assertThrows(IllegalArgumentException.class, () -> client.snapshot(Duration.ZERO, rows));
    assertThrows(IllegalArgumentException.class, () -> client.snapshot(Duration.ofDays(2), rows));
    assertThrows(IllegalArgumentException.class, () -> client.snapshot(LIFETIME));
    Snapshot snapshot = client.snapshot(LIFETIME, rows, rows);
    assertRefused(Failure.INVALID_ARGUMENT, "'numbers' is not in", () -> snapshot.get(numbers, 1L));
    assertThrows(
        IllegalArgumentException.class,
        () -> client.transact(tx -> tx.scan(rows.range().in(snapshot))));
    snapshot.close();
    assertRefused(Failure.SNAPSHOT_EXPIRED, "closed", () -> snapshot.scan(rows).toList());
  }

  private static void assertRefused(Failure failure, String words, Executable call) {
    RefusedException refusal = assertThrows(RefusedException.class, call);
    assertEquals(failure, refusal.failure());
    assertTrue(refusal.toString().contains(words), refusal::toString);
  }

  private static List<String> keys(String prefix, int count) {
    return IntStream.range(100, 100 + count).mapToObj(i -> prefix + i).toList();
  }

  private static List<String> write(String prefix, int count, String value) {
    client.transact(tx -> keys(prefix, count).forEach(key -> tx.put(rows, key, value)));
    return keys(prefix, count);
  }

  private static List<String> values(Stream<Entry<String, String>> entries) {
    return entries.map(Entry::value).toList();
  }
}
