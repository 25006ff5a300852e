package io.capstan;

import static io.capstan.ConvertedKeyspace.layout;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.Token;
import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.Operation.KindCase;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Retries, pinned calls and specifications that span a conversion. */
@Tag("slow")
@Timeout(120)
class ConvertedRequestsTest {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final String KEY = "Idempotency-Key";
  private static final List<String> ROWS = List.of("a{1}", "b{1}", "c{1}", "d{1}");

  private static TestNode node;
  private static int keyspaces;

  private final RequestGate gate = new RequestGate();
  private final String name = "converted" + keyspaces++;
  private CapstanClient operator;
  private Capstan client;
  private HttpRows http;
  private Keyspace<String, String> rows;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--strong-shards=4", "--http-api=true");
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @BeforeEach
  void connect() {
    operator = CapstanClient.builder().seeds(List.of(node.address)).deadline(LIMIT).build();
    client = Capstan.builder().seeds(node.address).channels(gate).deadline(LIMIT).build();
    http = new HttpRows(node, name);
    rows = client.keyspace(name);
  }

  @AfterEach
  void disconnect() {
    operator.close();
    client.close();
    gate.close();
  }

  private ConvertedKeyspace create(boolean eventual) {
    return ConvertedKeyspace.create(operator, name, eventual);
  }

  private static String newKey() {
    return HttpRows.key(InstantSource.system().millis(), 0);
  }

  private static void assertRefused(String expected, HttpResponse<String> response) {
    assertTrue(response.statusCode() >= 400 && response.body().contains(expected), response.body());
  }

  @Test
  void aKeyedIncrementKeepsItsOutcomeInEveryLaterLayout() {
    ConvertedKeyspace keyspace = create(false);
    String route = "/increment/n%7B1%7D";
    var first = HttpRows.checked(http.send("POST", route, "", KEY, "any text"));
    String incarnation = first.headers().firstValue("Capstan-Incarnation").orElseThrow();

    for (var layout : List.of(layout(false).setHashTags(true), layout(true), layout(false))) {
      keyspace.convert(layout);
      assertEquals(first.body(), http.ok("POST", route, "", KEY, "any text"));
      assertEquals(
          first.body(),
          http.ok("POST", route, "", KEY, "any text", "Capstan-Incarnation", incarnation));
      assertRefused(
          "IDEMPOTENCY_KEY_REUSED", http.send("POST", route + "?by=2", "", KEY, "any text"));
      assertRefused(
          "was converted",
          http.send("POST", route, "", KEY, "other", "Capstan-Incarnation", incarnation));
      assertEquals(Optional.of("1"), rows.get("n{1}"));
    }
    http.ok("POST", route, "", KEY, "other");
    assertEquals("2", http.ok("GET", "/keys/n%7B1%7D?level=strong", ""));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRetriedPutDoesNotReplaceALaterOne(boolean eventual) {
    ConvertedKeyspace keyspace = create(eventual);
    String key = HttpRows.key(InstantSource.system().millis() - 1, 0);
    http.ok("PUT", "/keys/k", "draft", KEY, key);
    http.ok("PUT", "/keys/k", "published");

    for (boolean next : List.of(!eventual, eventual)) {
      keyspace.convert(layout(next));
      var retry = http.send("PUT", "/keys/k", "draft", KEY, key);
      if (eventual) {
        assertRefused("an earlier attempt may have been applied", retry);
      } else {
        HttpRows.checked(retry);
      }
      assertEquals(Optional.of("published"), rows.get("k"));
      http.ok("PUT", "/keys/new", "v", KEY, newKey());
    }
  }

  @Test
  void aConsumerStopsAndALockIsNeverHeldTwice() {
    client.keyspaces().ensure(KeyspaceSpec.strong(name).feed(Duration.ofHours(1)));
    rows.put("k", "v");
    AtomicInteger events = new AtomicInteger();
    FencedLock lock = rows.lock("job", Duration.ofSeconds(6));
    try (var consumer =
            client.consumer("mail", rows).fromScan().listen(event -> events.incrementAndGet());
        Hold hold = lock.acquire()) {
      Await.until("the row is consumed", () -> events.get() > 0);

      new ConvertedKeyspace(operator, name).convert(layout(false).setHashTags(true));

      try (Hold next = lock.tryAcquire(LIMIT).orElseThrow()) {
        assertFalse(hold.isHeld());
        assertTrue(next.token() > hold.token());
      }
      Await.until("the loss is reported", () -> hold.ended().toCompletableFuture().isDone());
      Await.until(
          "the consumer stops",
          () -> consumer.failure().filter(e -> e.getMessage().contains("converted")).isPresent());
      String message = consumer.failure().orElseThrow().getMessage();
      assertTrue(message.contains("kv consumer reset mail"), message);
    }
  }

  @Test
  void anUnchangedReadOnlyIsEnsuredDuringACopy() {
    ConvertedKeyspace keyspace = create(false);
    keyspace.fill(5);
    String json = "{\"mode\":\"strong\",\"read_only\":true}";
    http.ok("PUT", "", json);

    keyspace.begin(layout(true), name + "-copy");
    do {
      String during = http.ok("PUT", "", json);
      assertTrue(during.contains("\"read_only\":true"), during);
    } while (keyspace.latest().hasConversion());
  }

  @Test
  void versionsStillRiseWhenAKeyspaceIsStrongAgain() {
    ConvertedKeyspace keyspace = create(false);
    String key = keyThatItsTagMoves();
    IntStream.range(0, 500).forEach(i -> rows.put(key, "v"));
    Version before = rows.put(key, "v");

    keyspace.convert(layout(true));
    keyspace.convert(layout(true).setHashTags(true));
    keyspace.convert(layout(false).setHashTags(true));

    Version after = rows.entry(key).orElseThrow().version();
    assertTrue(after.compareTo(before) > 0, after + " follows " + before);
  }

  private static String keyThatItsTagMoves() {
    return IntStream.range(0, 100)
        .mapToObj(i -> "k{" + i + "}")
        .filter(key -> ShardLayout.sliceOf(false, ConvertedKeyspace.bytes(key)) < Token.SLICES / 2)
        .filter(key -> ShardLayout.sliceOf(true, ConvertedKeyspace.bytes(key)) >= Token.SLICES / 2)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aKeyedTransactionKeepsItsOutcomeIfEitherKeyspaceIsConverted() {
    ConvertedKeyspace first = create(false);
    ConvertedKeyspace second = ConvertedKeyspace.create(operator, name + "-b", false);
    String steps =
        "{\"steps\":[{\"op\":\"increment\",\"key\":\"a\"},{\"op\":\"increment\",\"keyspace\":\"%s\",\"key\":\"b\"}]}"
            .formatted(second.name());
    String outcome = http.ok("POST", "/transact", steps, KEY, "once");

    for (ConvertedKeyspace keyspace : List.of(second, first)) {
      keyspace.convert(layout(true));
      assertEquals(outcome, http.ok("POST", "/transact", steps, KEY, "once"));
    }
    assertEquals(Optional.of("1"), rows.get("a"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRetriedRangeDeletionSparesLaterRows(boolean eventual) {
    ConvertedKeyspace keyspace = create(eventual);
    String key = eventual ? newKey() : "any text";
    http.ok("DELETE", "/keys?prefix=k", "", KEY, key);
    rows.put("k", "later");

    keyspace.convert(layout(false).setPinned(true));

    assertRefused("STAMP_TOO_OLD", http.send("DELETE", "/keys?prefix=k", "", KEY, key));
    assertEquals(Optional.of("later"), rows.get("k"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anUnansweredWriteIsSettledInTheShardThatAppliedIt(boolean toEventual) {
    ConvertedKeyspace keyspace = create(false);
    ROWS.forEach(key -> rows.put(key, "0"));
    gate.writeKind = KindCase.INCREMENT;
    gate.failWrites = true;
    List<PendingWrite> writes =
        ROWS.stream().map(key -> unknown(() -> rows.increment(key, 1))).toList();
    gate.failWrites = false;

    keyspace.convert(layout(toEventual).setHashTags(true));

    writes.forEach(write -> assertTrue(write.settle(LIMIT)));
    ROWS.forEach(key -> assertEquals(Optional.of("1"), rows.get(key)));
  }

  @Test
  void aLostWriteIsReportedAsNotApplied() {
    ConvertedKeyspace keyspace = create(false);
    rows.put("k", "old");
    gate.dropWrites = true;
    gate.failWrites = true;
    PendingWrite write = unknown(() -> rows.replaceValue("k", "old", "lost"));

    keyspace.convert(layout(true));
    assertEquals(Optional.of("old"), rows.get("k"));

    assertEquals(
        Failure.FENCED, assertThrows(RefusedException.class, () -> write.settle(LIMIT)).failure());
  }

  @Test
  void aWriteWhoseAttemptIsLostContinuesInTheConvertedKeyspace() {
    ConvertedKeyspace keyspace = create(false);
    rows.put("k", "old");
    gate.writeKind = KindCase.PUT;
    gate.dropWrites = true;
    var put = rows.async().put("k", "new");
    Await.until("the attempt is lost", () -> gate.writes.get() > 0);

    keyspace.convert(layout(true));
    gate.dropWrites = false;
    rows.get("other");

    Await.result(put);
    assertEquals(Optional.of("new"), rows.get("k"));
  }

  @Test
  void anUnansweredStampedWriteStaysUnknown() {
    ConvertedKeyspace keyspace = create(true);
    rows.put("k", "old");
    gate.writeKind = KindCase.PUT;
    gate.failWrites = true;
    PendingWrite write = unknown(() -> rows.put("k", "draft"));
    gate.failWrites = false;
    rows.put("k", "published");

    keyspace.convert(layout(false));

    var unknown = assertThrows(OutcomeUnknownException.class, () -> write.settle(LIMIT));
    assertTrue(unknown.getMessage().contains("was converted"), unknown::getMessage);
    assertEquals(Optional.of("published"), rows.get("k"));
  }

  private static PendingWrite unknown(Runnable write) {
    return assertThrows(OutcomeUnknownException.class, write::run).pendingWrite().orElseThrow();
  }

  @Test
  void aTransactionAndAnUpdateRestartInTheConvertedKeyspace() {
    ConvertedKeyspace keyspace = create(false);
    rows.put("a{1}", "x");
    AtomicInteger runs = new AtomicInteger();
    client.transact(tx -> {
      String value = tx.get(rows, "a{1}").orElseThrow();
      if (runs.getAndIncrement() == 0) {
        Thread other =
            Threads.start("operator", () -> keyspace.convert(layout(false).setHashTags(true)));
        Await.until("the conversion ends", () -> !other.isAlive());
      }
      tx.put(rows, "a{1}", value + "y");
    });
    assertEquals(2, runs.get());

    rows.update(
        "a{1}",
        old -> {
          if (runs.getAndIncrement() == 2) {
            Thread other = Threads.start("operator", () -> keyspace.convert(layout(false)));
            Await.until("the conversion ends", () -> !other.isAlive());
          }
          return old.map(value -> value + "z");
        });
    assertEquals(Optional.of("xyz"), rows.get("a{1}"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void keysFromBeforeARewriteAreRefused(boolean eventual) {
    ConvertedKeyspace keyspace = create(eventual);
    Key key = Key.of("ann", 7L);
    var old = client.keyspace(name, Codec.tuple(), Codec.utf8());
    old.put(key, "v");
    old.put(Key.of("bob", 8L), "w");
    var first = HttpRows.checked(http.send("GET", "/keys?limit=1", ""));
    String incarnation = first.headers().firstValue("Capstan-Incarnation").orElseThrow();
    String page = first.body();
    String cursor = page.replaceFirst("(?s).*\"cursor\":\"([^\"]*)\".*", "$1");

    keyspace.convert(layout(eventual).setHashTags(true).setTagParts(1));

    for (var stale : List.of(old, client.keyspace(name, Codec.tuple(2), Codec.utf8()))) {
      for (Runnable call :
          List.<Runnable>of(
              () -> stale.get(key),
              () -> stale.put(key, "lost"),
              () -> stale.getAll(List.of(key)),
              () -> stale.scan(key).forEach(row -> {}))) {
        String message = assertThrows(RuntimeException.class, call::run).getMessage();
        assertTrue(message.contains("tuple(1)"), message);
      }
    }
    assertRefused("INVALID_ARGUMENT", http.send("GET", "/keys?limit=1&cursor=" + cursor, ""));
    assertRefused(
        "rewrote the keys",
        http.send("GET", "/keys?cursor=" + cursor, "", "Capstan-Incarnation", incarnation));
    var tagged = client.keyspace(name, Codec.tuple(1), Codec.utf8());
    assertEquals(Optional.of("v"), tagged.get(key));
    assertEquals(1, tagged.scan(Key.of("ann")).toList().size());
    assertEquals(2, tagged.scan().toList().size());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void watchesAndSnapshotsEndAndACacheFollowsTheKeyspace(boolean toEventual) {
    client.keyspaces().ensure(KeyspaceSpec.strong(name).feed(Duration.ofHours(1)));
    rows.put("k", "old");
    try (var cursor = rows.watch().open();
        Snapshot snapshot = client.snapshot(Duration.ofMinutes(5), rows);
        Capstan cached =
            Capstan.builder()
                .seeds(node.address)
                .deadline(LIMIT)
                .nearCache(name, 1 << 20)
                .build()) {
      Keyspace<String, String> near = cached.keyspace(name).at(Level.EVENTUAL);
      Await.until(
          "the row is cached",
          () -> near.get("k").isPresent() && cached.nearCaches().get(0).bytes() > 0);

      new ConvertedKeyspace(operator, name).convert(layout(toEventual).setHashTags(true));

      FeedWatchTest.assertEnds(Failure.KEYSPACE_GONE, "converted", cursor);
      var ended = assertThrows(RefusedException.class, () -> snapshot.get(rows, "k"));
      assertTrue(ended.getMessage().contains("converted"), ended::getMessage);
      near.put("k", "own");
      assertEquals(Optional.of("own"), near.get("k"));
      rows.put("k", "remote");
      Await.until("the change is read", () -> near.get("k").equals(Optional.of("remote")));
    }
  }

  @Test
  void ensureOverHttpExtendsAFeedOnlyIfAsked() {
    client.keyspaces().ensure(KeyspaceSpec.strong(name));
    var keyspace = new ConvertedKeyspace(operator, name);
    String json = "{\"mode\":\"strong\",\"feed_millis\":%d,\"feed_at_least\":%b%s}";
    long before = keyspace.latest().getFeed().getRetentionMillis();
    assertRefused("KEYSPACE_EXISTS", http.send("PUT", "", json.formatted(200_000_000, false, "")));
    assertRefused(
        "hash-tags is false instead of true",
        http.send("PUT", "", json.formatted(200_000_000, true, ",\"hash_tags\":true")));
    assertEquals(before, keyspace.latest().getFeed().getRetentionMillis());

    http.ok("PUT", "", json.formatted(200_000_000, true, ""));
    http.ok("PUT", "", json.formatted(300_000_000, true, ""));
    http.ok("PUT", "", json.formatted(200_000_000, true, ",\"feed_previous\":true"));
    assertEquals(300_000_000, keyspace.latest().getFeed().getRetentionMillis());
    assertTrue(keyspace.latest().getFeed().getPrevious());
  }

  @Test
  void ensureSucceedsWhileItsKeyspaceIsSwapped() {
    KeyspaceSpec spec = KeyspaceSpec.strong(name).index("by-n", "/n").anyLayout();
    client.keyspaces().ensure(spec);
    var keyspace = new ConvertedKeyspace(operator, name);
    for (int i = 0; i < 10; i++) {
      // Only the last conversion drops the index.
      keyspace.begin(layout(i == 9).setHashTags(i % 2 == 0), "");
      do {
        client.keyspaces().ensure(spec);
      } while (keyspace.latest().hasConversion());
    }
    assertFalse(keyspace.latest().hasIndexes());
  }

  @Test
  void ensureAcceptsAnyLayoutOnlyIfAsked() {
    KeyspaceSpec spec =
        KeyspaceSpec.strong(name)
            .feed(Duration.ofHours(1))
            .defaultLevel(Level.STRONG)
            .index("by-n", "/n");
    String json =
        "{\"mode\":\"strong\",\"feed_millis\":3600000,\"indexes\":[{\"name\":\"by-n\",\"fields\":[\"/n\"]}]";
    client.keyspaces().ensure(spec.anyLayout());
    var keyspace = new ConvertedKeyspace(operator, name);
    assertTrue(keyspace.latest().hasIndexes());
    Await.result(keyspace.setReadOnly(true));

    keyspace.begin(layout(true).setHashTags(true), "");
    client.keyspaces().ensure(spec.anyLayout());
    keyspace.awaitEnd();

    client.keyspaces().ensure(spec.anyLayout());
    http.ok("PUT", "", json + ",\"any_layout\":true}");
    assertTrue(keyspace.latest().getOptions().getReadOnly());
    assertFalse(keyspace.latest().hasFeed());
    String message =
        assertThrows(RefusedException.class, () -> client.keyspaces().ensure(spec)).getMessage();
    assertTrue(message.contains("kv keyspace convert " + name), message);
    assertFalse(message.contains("not alterable"), message);
    assertRefused("KEYSPACE_EXISTS", http.send("PUT", "", json + "}"));
    assertRefused(
        "siblings",
        http.send("PUT", "", "{\"mode\":\"eventual\",\"siblings\":true,\"any_layout\":true}"));
  }
}
