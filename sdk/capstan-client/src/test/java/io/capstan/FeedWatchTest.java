package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.ChangeEvent.Cause;
import io.capstan.client.CapstanClient;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.AlterKeyspaceRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests watches of change feeds, and the calls that they share with histories, on four shards. */
@SharedNode
@Timeout(180)
class FeedWatchTest {
  private static final Duration LONG = Duration.ofSeconds(30);
  private static final Duration HOUR = Duration.ofHours(1);
  private static TestNode node;
  private static Capstan client;
  private static Keyspace<String, String> rows;

  @BeforeAll
  static void start(TestNode shared) {
    node = shared;
    client = open();
    client
        .keyspaces()
        .ensure(
            KeyspaceSpec.strong("feed").feed(HOUR), KeyspaceSpec.strong("history").fullHistory());
    rows = client.keyspace("feed");
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  @Test
  void eventsNameTheirCause() {
    try (var cursor = rows.watch("cause").open()) {
      Version version = rows.put("cause", "1");
      rows.touch("cause", HOUR);
      rows.delete("cause");
      rows.put("cause", "2", Duration.ofMillis(1));
      var events = take(cursor, 5);
      assertEquals(
          "[PUT cause = 1, TOUCH cause = 1, DELETE cause, PUT cause = 2, EXPIRY cause]",
          events.toString());
      assertEquals(
          new Change<>("cause", Optional.of("1"), 0, Optional.of(version)), events.get(0).change());
      assertTrue(
          events.get(1).expiresAt().orElseThrow().isAfter(events.get(1).time().orElseThrow()));
      assertEquals(Optional.empty(), events.get(0).transaction());
    }
  }

  @Test
  void theEventsOfATransactionShareItsIdAndTime() {
    try (var cursor = rows.watchPrefix("tx/").open()) {
      client.transact(tx -> numbered("tx/", 8).forEach((key, value) -> tx.put(rows, key, value)));
      var events = take(cursor, 8);
      assertEquals(8, events.get(0).transaction().orElseThrow().writes());
      assertEquals(
          1, events.stream().map(e -> List.of(e.transaction(), e.time())).distinct().count());
    }
  }

  @Test
  void resumingAfterEveryEventRepeatsAndMissesNothing() {
    Watch<String, String> watch = rows.watchPrefix("exact/");
    Map<String, String> written = numbered("exact/", 12);
    rows.putAll(written);
    for (Watch<String, String> first : List.of(watch.fromOldest(), watch.fromScan())) {
      Map<String, String> seen = new HashMap<>();
      Watch<String, String> next = first;
      for (int i = 0; i < written.size(); i++) {
        try (var cursor = next.open()) {
          var event = take(cursor, 1).get(0);
          apply(event, seen);
          next =
              watch.from(
                  Bookmark.parse((i % 2 == 0 ? event.bookmark() : cursor.bookmark()).toString()));
        }
      }
      assertEquals(written, seen);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"feed", "history"})
  void aScanIsFollowedByChanges(String name) {
    Keyspace<String, String> scanned = client.keyspace(name);
    Watch<String, String> watch = scanned.watchPrefix("scan/").fromScan();
    try (var empty = watch.open();
        WatchHandle idle = watch.listen(change -> {})) {
      assertFalse(empty.initialEvents().iterator().hasNext());
      idle.scanned().toCompletableFuture().join();
    }
    scanned.putAll(numbered("scan/", 10));
    Map<String, String> mirror = new ConcurrentHashMap<>();
    try (var cursor = watch.open();
        WatchHandle handle = watch.listenEvents(e -> apply(e, mirror))) {
      assertTrue(cursor.bookmark().isScanning());
      List<Cause> causes = new ArrayList<>();
      cursor.initialEvents().forEach(event -> causes.add(event.cause()));
      assertEquals(Stream.generate(() -> Cause.EXISTING).limit(10).toList(), causes);
      handle.scanned().toCompletableFuture().join();
      assertEquals(numbered("scan/", 10), mirror);
      scanned.delete("scan/3");
      assertEquals("[DELETE scan/3]", take(cursor, 1).toString());
    }
    try (var cursor = scanned.watch("scan/3").fromOldest().open()) {
      assertEquals("[PUT scan/3 = 3, DELETE scan/3]", take(cursor, 2).toString());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"feed", "history"})
  void aSharedPageAdvancesTheSessionOfEachWatch(String name) {
    Keyspace<String, String> shared = client.keyspace(name);
    Bookmark start = shared.watch("session").bookmark();
    List<Session> sessions = List.of(client.newSession(), client.newSession());
    Session writer = client.newSession();
    try (var first = shared.in(sessions.get(0)).watch("session").from(start).open();
        var second = shared.in(sessions.get(1)).watch("session").from(start).open()) {
      shared.in(writer).put("session", "v");
      assertEquals(first.poll(LONG).orElseThrow(), second.poll(LONG).orElseThrow());
    }
    for (Session session : sessions) {
      String text = session.text();
      assertEquals(
          client.resumeSession(text).text(), client.resumeSession(text, writer.text()).text());
    }
  }

  @Test
  void anUnsuitableStartIsRefusedWithAdvice() {
    Bookmark prefix = rows.watchPrefix("a").bookmark();
    assertRefused(Failure.INVALID_ARGUMENT, "different keys", rows.watchPrefix("b").from(prefix));
    assertRefused(
        Failure.INVALID_ARGUMENT, "different keys", rows.watch().from(rows.watch("a").bookmark()));
    assertRefused(Failure.INVALID_ARGUMENT, "no revisions", rows.watch().fromRevision(1));
    assertRefused(Failure.OPERATION_UNSUPPORTED, "--feed 24h", client.keyspace("strong").watch());
    assertRefused(
        Failure.OPERATION_UNSUPPORTED, "then scan", client.keyspace("eventual").watch().fromScan());
    assertThrows(
        IllegalArgumentException.class, () -> Bookmark.parse(prefix.toString().substring(0, 30)));
  }

  @Test
  void aBookmarkOfAllKeysServesANarrowerWatch() {
    Bookmark all = rows.watch().bookmark();
    rows.put("narrow", "v");
    try (var cursor = rows.watch("narrow").from(all).open()) {
      assertEquals("[PUT narrow = v]", take(cursor, 1).toString());
    }
  }

  @Test
  @Tag("slow")
  void aGapInTheFeedEndsWatchesAndInvalidatesBookmarks() {
    client.keyspaces().ensure(KeyspaceSpec.strong("gaps"));
    Watch<String, String> watch = client.keyspace("gaps").watch();
    retain("gaps", HOUR);
    try (var cursor = watch.open()) {
      retain("gaps", Duration.ZERO);
      assertEnds(Failure.REVISION_COMPACTED, "turned off", cursor);
      retain("gaps", HOUR);
      assertRefused(Failure.REVISION_COMPACTED, "turned off", watch.from(cursor.bookmark()));
    }
    try (var cursor = watch.open();
        Capstan stale = open();
        CapstanClient operator =
            CapstanClient.builder().seeds(node.address).deadline(LONG).build()) {
      stale.keyspaces().ensure(KeyspaceSpec.strong("staged").feed(HOUR));
      var staged = Await.result(operator.cluster()).keyspace("staged").orElseThrow();
      Await.result(operator.admin().replaceKeyspace("gaps", staged));
      assertEnds(Failure.KEYSPACE_GONE, "gaps", cursor);
      assertRefused(Failure.REVISION_COMPACTED, "restore", watch.from(cursor.bookmark()));
      try (var later = stale.keyspace("gaps").watch().open()) {
        client.keyspaces().drop("gaps");
        assertEnds(Failure.KEYSPACE_GONE, "gaps", later);
      }
    }
  }

  @Test
  void aBookmarkOfTheOldestChangeExpiresWithThatChange() {
    client.keyspaces().ensure(KeyspaceSpec.strong("oldest").feed(HOUR).feedBytes(4096));
    Keyspace<String, String> small = client.keyspace("oldest");
    Watch<String, String> watch = small.watch("k");
    watch.open().close(); // starts the shard's feed
    small.put("k", "x".repeat(3000));
    try (var unread = watch.fromOldest().open()) {
      Bookmark start = unread.bookmark();
      small.put("k", "y".repeat(3000));
      try (Capstan other = open()) {
        assertRefused(
            Failure.REVISION_COMPACTED,
            "no longer has",
            other.keyspace("oldest").watch("k").from(start));
      }
    }
  }

  @Test
  @Tag("slow")
  void aSubscriberThatFallsBehindFails() {
    client.keyspaces().ensure(KeyspaceSpec.strong("small").feed(HOUR).feedBytes(4096));
    Keyspace<String, String> small = client.keyspace("small");
    try (Watcher slow = new Watcher(small.watch("k"))) {
      IntStream.range(0, 50).forEach(i -> small.put("k", i + "x".repeat(1000)));
      Await.until(
          "the feed is trimmed",
          () -> {
            try (var oldest = small.watch("k").fromOldest().open()) {
              return !take(oldest, 1).get(0).value().orElseThrow().startsWith("0");
            }
          });
      assertEquals(
          Failure.REVISION_COMPACTED,
          assertThrows(RefusedException.class, () -> slow.next(1)).failure());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"feed", "history"})
  @Tag("slow")
  void largeValuesAreScannedAndFollowedBeyondTheBuffer(String name) {
    Keyspace<String, String> large = client.keyspace(name);
    String value = "x".repeat(1 << 20);
    Set<String> keys = numbered("large/", 24).keySet();
    try (var live = large.watchPrefix("large/").open()) {
      keys.forEach(key -> large.put(key, value));
      try (var scan = large.watchPrefix("large/").fromScan().open()) {
        for (var cursor : List.of(live, scan)) {
          assertEquals(
              keys,
              take(cursor, 24).stream()
                  .filter(e -> e.value().orElseThrow().equals(value))
                  .map(ChangeEvent::key)
                  .collect(Collectors.toSet()));
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"feed", "history"})
  @Tag("slow")
  void tenThousandIdleWatchesShareAFewRequests(String name) {
    Map<String, String> written = numbered("idle/", 10_000);
    Map<String, String> mirror = new ConcurrentHashMap<>();
    try (Capstan own = open()) {
      Keyspace<String, String> idle = own.keyspace(name);
      Bookmark start = idle.watch().bookmark();
      List<WatchHandle> handles =
          written.keySet().stream()
              .map(key -> idle.watch(key).from(start).listenEvents(e -> apply(e, mirror)))
              .toList();
      Await.until("one request per shard waits", () -> waitingRequests() == 4);
      client.keyspace(name).putAll(written);
      Await.until("each watch has its change", () -> mirror.size() == written.size());
      Await.until("one request per shard waits", () -> waitingRequests() == 4);
      idle.delete("idle/7");
      Await.until("an idle watch wakes", () -> !mirror.containsKey("idle/7"));
      handles.forEach(WatchHandle::close);
      Await.until("no request waits", () -> waitingRequests() == 0);
    }
  }

  /** Alters a feed without the knowledge of the watching client. */
  private static void retain(String name, Duration retention) {
    node.admin()
        .alterKeyspace(
            AlterKeyspaceRequest.newBuilder()
                .setName(name)
                .setFeedRetentionMillis(retention.toMillis())
                .build());
  }

  private static double waitingRequests() {
    return node.page("/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith("capstan_watch_waiting_requests"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  private static Capstan open() {
    return Capstan.builder().seeds(node.address).deadline(LONG).build();
  }

  private static void assertRefused(Failure expected, String advice, Watch<String, String> watch) {
    assertFailure(
        expected,
        advice,
        assertThrows(
            CapstanException.class,
            () -> {
              try (var cursor = watch.open()) {
                take(cursor, 1);
              }
            }));
  }

  static void assertEnds(Failure expected, String advice, WatchCursor<String, String> cursor) {
    assertFailure(expected, advice, assertThrows(CapstanException.class, () -> take(cursor, 1)));
  }

  private static void assertFailure(Failure expected, String advice, CapstanException thrown) {
    assertEquals(expected, thrown.failure(), thrown::toString);
    assertTrue(thrown.toString().contains(advice), thrown::toString);
  }

  static List<ChangeEvent<String, String>> take(WatchCursor<String, String> cursor, int count) {
    return IntStream.range(0, count).mapToObj(i -> cursor.pollEvent(LONG).orElseThrow()).toList();
  }

  static Map<String, String> numbered(String prefix, int count) {
    return IntStream.range(0, count)
        .boxed()
        .collect(Collectors.toMap(i -> prefix + i, String::valueOf));
  }

  private static void apply(ChangeEvent<String, String> event, Map<String, String> mirror) {
    mirror.compute(event.key(), (key, old) -> event.value().orElse(null));
  }
}
