package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.NearCache.PageListener;
import io.capstan.client.RequestOptions;
import io.capstan.observe.MicrometerListener;
import io.capstan.runtime.Ticker;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.AlterKeyspaceRequest;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@SharedNode
class NearCacheTest {
  private static final AtomicInteger KEYSPACES = new AtomicInteger();
  private static final Duration HOUR = Duration.ofHours(1);

  private final String name = "cached" + KEYSPACES.incrementAndGet();
  private final KeyspaceSpec spec = KeyspaceSpec.strong(name).feed(HOUR);
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final AtomicReference<Receipt> receipt = new AtomicReference<>();
  private final TestNode node;
  private final Capstan other;
  private final Capstan client;
  private final Keyspace<String, String> remote;
  private final Keyspace<String, String> rows;

  /** Once set, the cache loses its pages, as in a partition. */
  private volatile boolean partitioned;

  NearCacheTest(TestNode node) {
    this.node = node;
    other = Capstan.builder().seeds(node.address).deadline(Await.LONGEST).build();
    other.keyspaces().ensure(spec);
    remote = other.keyspace(name);
    client =
        Capstan.builder()
            .seeds(node.address)
            .deadline(Await.LONGEST)
            .listener(new MicrometerListener(registry))
            .nearCache(name, 8 << 20, this::unlessPartitioned)
            .build();
    rows = client.keyspace(name).at(Level.EVENTUAL).receipts(receipt::set);
  }

  private PageListener unlessPartitioned(PageListener cache) {
    return (page, sentNanos) -> {
      if (!partitioned) {
        cache.onPage(page, sentNanos);
      }
    };
  }

  @AfterEach
  void close() {
    client.close();
    other.close();
  }

  @Test
  void rowsAndTheirAbsenceFollowAnotherClientsWrites() {
    awaitCached("k", null);
    remote.put("k", "1");
    awaitCached("k", "1");
    other.transact(
        tx -> IntStream.range(0, 8).forEach(i -> tx.put(remote, "k".repeat(i + 1), "2")));
    awaitCached("k", "2");
    remote.deletePrefix("k");
    awaitCached("k", null);

    assertTrue(registry.get("capstan.client.cache.hits").functionCounter().count() >= 4);
    assertTrue(registry.get("capstan.client.cache.misses").functionCounter().count() >= 4);
    Await.until(
        "the row has a size",
        () ->
            rows.get("k").isEmpty()
                && registry.get("capstan.client.cache.size").gauge().value() > 0);
    client.close();
    assertThrows(ClientClosedException.class, () -> rows.get("k"));
  }

  @Test
  void aPartitionedCacheServesOnlyTheLevelsThatItCanProve() {
    remote.put("k", "old");
    awaitCached("k", "old");
    partitioned = true;
    remote.put("k", "new");
    long written = Ticker.system().nanos();
    Await.until("the bound has passed", () -> Ticker.system().nanos() - written > 50_000_000);

    assertEquals(Optional.of("old"), rows.at(Level.bounded(HOUR)).get("k"));
    assertEquals("BOUNDED", last().level());
    assertTrue(last().staleness().orElseThrow().toMillis() >= 50);
    for (Level level : List.of(Level.bounded(Duration.ofMillis(50)), Level.SESSION, Level.STRONG)) {
      assertEquals(Optional.of("new"), rows.at(level).get("k"));
      assertFalse(last().fromCache());
    }
    assertEquals(Optional.of("new"), client.transactAndGet(tx -> tx.get(rows, "k")));
    assertEquals(Optional.of("new"), rows.update("k", Function.identity()));
  }

  @Test
  void theClientsOwnWritesDoNotWaitForTheFeed() {
    Map<String, Consumer<String>> writes =
        Map.of(
            "put", key -> rows.put(key, "2"),
            "delete", key -> rows.delete(key),
            "prefix", key -> rows.deletePrefix(key),
            "increment", key -> rows.increment(key, 1),
            "touch", key -> rows.touch(key, HOUR),
            "exchange", key -> rows.getAndSet(key, "2"),
            "update", key -> rows.update(key, old -> Optional.of("2")),
            "batch", key -> rows.batch().put("x", "").put(key, "2").commit(),
            "transaction",
                key ->
                    client.transact(tx -> {
                      tx.put(client.keyspace("strong"), "x", "");
                      tx.put(rows, key, "2");
                    }));
    writes.keySet().forEach(key -> remote.put(key, "1"));
    writes.keySet().forEach(key -> awaitCached(key, "1"));
    partitioned = true;
    writes.forEach((key, write) -> {
      write.accept(key);
      var expected = remote.at(Level.STRONG).entry(key);
      assertEquals(expected, rows.entry(key), key);
    });
  }

  @Test
  void aMultiGetNeverCombinesAStaleRowWithOneThatIsAheadOfTheFeed() {
    remote.batch().put("a", "1").put("b", "1").commit();
    awaitCached("a", "1");
    Await.until(
        "a multi-get hits", () -> rows.getAll(List.of("c", "d")).isEmpty() && last().fromCache());
    partitioned = true;
    remote.batch().put("a", "2").put("b", "2").commit();
    Map<String, String> both = remote.at(Level.SESSION).getAll(List.of("a", "b"));
    assertEquals(Optional.of("2"), rows.get("b"));
    assertEquals(both, rows.getAll(List.of("a", "b")));
  }

  @Test
  void aHitAdvancesTheSessionAndSharesNoArray() {
    String large = "x".repeat(1 << 20);
    remote.put("k", large);
    awaitCached("k", large);
    Session session = client.newSession();
    client
        .keyspace(name, Codec.utf8(), Codec.bytes())
        .at(Level.EVENTUAL)
        .in(session)
        .get("k")
        .orElseThrow()[0]++;
    assertFalse(session.raw().token().isEmpty());
    assertEquals(Optional.of(large), rows.get("k"));
  }

  @Test
  void concurrentMissesOfOneKeyShareAFill() {
    NearCache cache = client.nearCaches().get(0);
    Await.until(
        "a fill is fast enough for all callers to wait for it",
        () -> {
          long before = cache.misses();
          IntStream.range(0, 100)
              .mapToObj(i -> rows.async().get("k" + before))
              .toList()
              .forEach(Await::result);
          return cache.misses() == before + 1;
        });
  }

  @Test
  @Tag("slow")
  void aMultiGetCombinesRowsThatTheFeedHasPassed() {
    awaitCached("a", null);
    awaitCached("b", null);
    var bounded = rows.at(Level.bounded(Duration.ofMillis(500)));
    Await.until("it hits", () -> bounded.getAll(List.of("a", "b")).isEmpty() && last().fromCache());
  }

  @Test
  @Tag("slow")
  void aRowExpiresWithoutTheFeed() {
    Await.until(
        "a row with a TTL is cached",
        () ->
            !remote.putIfAbsent("k", "v", Duration.ofSeconds(3)).applied()
                && rows.exists("k")
                && last().fromCache());
    partitioned = true;
    Await.until("it has expired", () -> !remote.exists("k"));
    assertFalse(rows.exists("k"));
  }

  @Test
  @Tag("slow")
  void theCacheStartsEmptyAfterTheFeedWasOffOrTheKeyspaceRecreated() {
    awaitCached("k", null);
    var alter = AlterKeyspaceRequest.newBuilder().setName(name);
    node.admin().alterKeyspace(alter.setFeedRetentionMillis(0).build());
    Await.until("the cache has stopped", () -> client.nearCaches().get(0).bytes() == 0);
    remote.put("k", "unrecorded");
    node.admin().alterKeyspace(alter.setFeedRetentionMillis(HOUR.toMillis()).build());
    awaitCached("k", "unrecorded");

    other.keyspaces().drop(name);
    other.keyspaces().ensure(spec);
    awaitCached("k", null);
  }

  @Test
  @Tag("slow")
  void theCacheFollowsItsNameToAReplacement() {
    String copy = name + "-copy";
    other.keyspaces().ensure(KeyspaceSpec.strong(copy).feed(HOUR));
    other.keyspace(copy).put("k", "restored");
    awaitCached("k", null);
    try (var raw = CapstanClient.builder().seeds(node.address).deadline(Await.LONGEST).build()) {
      var replacement = Await.result(raw.keyspaceAsync(copy).described()).orElseThrow();
      Await.result(raw.admin().replaceKeyspace(name, replacement));
    }
    awaitCached("k", "restored");
    remote.put("k", "later");
    awaitCached("k", "later");
  }

  @Test
  void aKeyspaceWithoutAFeedIsReadWithAWarning() {
    var warning = new CompletableFuture<String>();
    var builder = CapstanClient.builder().seeds(node.address).deadline(Await.LONGEST);
    assertThrows(IllegalArgumentException.class, () -> builder.nearCache("strong", 0));
    try (CapstanClient raw =
        builder.nearCache("strong", 1 << 20).onNearCacheWarning(warning::complete).build()) {
      var options = RequestOptions.DEFAULT.withLevel(io.capstan.client.Level.EVENTUAL);
      assertFalse(raw.keyspace("strong").with(options).exists(new byte[1]).value());
      assertTrue(Await.result(warning).contains("kv keyspace alter strong --feed"));
    }
  }

  private Receipt last() {
    return Objects.requireNonNull(receipt.get());
  }

  private void awaitCached(String key, @Nullable String value) {
    Await.until(
        key + " is cached",
        () -> rows.get(key).equals(Optional.ofNullable(value)) && last().fromCache());
  }
}
