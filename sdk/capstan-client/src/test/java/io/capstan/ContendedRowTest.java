package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Operation.KindCase;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the cost of many callers on one row. */
@SharedNode
@Timeout(180)
class ContendedRowTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final Duration HOUR = Duration.ofHours(1);

  private final RequestGate gate = new RequestGate();
  private final TestNode node;
  private final Capstan client;

  ContendedRowTest(TestNode node) {
    this.node = node;
    this.client = open(gate);
  }

  private Capstan open(RequestGate channels) {
    Capstan opened =
        Capstan.builder().seeds(node.address).channels(channels).deadline(LIMIT).build();
    opened.connect();
    channels.requests.set(0);
    return opened;
  }

  @AfterEach
  void close() {
    client.close();
    gate.close();
  }

  private static long add(Capstan through, String key) {
    Thread caller = Thread.currentThread();
    return through
        .keyspace("strong", Codec.utf8(), Codec.number())
        .update(
            key,
            old -> {
              assertEquals(caller, Thread.currentThread());
              return Optional.of(old.orElse(0L) + 1);
            })
        .orElseThrow();
  }

  private void assertRequestsAtMost(int limit) {
    assertTrue(gate.requests.get() <= limit, gate.requests + " requests");
  }

  @Test
  void aHundredUpdatesEachApplyOnceAndShareSlowCommits() {
    gate.writeDelayMillis = 100;
    List<Long> results = Callers.run(100, i -> add(client, "count"));
    assertEquals(
        LongStream.rangeClosed(1, 100).boxed().toList(), results.stream().sorted().toList());
    assertRequestsAtMost(100);
  }

  @Test
  void updatesStopSharingWritesBeforeTheClientHasFetchedANewFeed() {
    client.keyspaces().ensure(KeyspaceSpec.strong("fed"));
    var rows = client.keyspace("fed", Codec.utf8(), Codec.number());
    rows.put("count", 0L);
    var unused = gate.hold(KindCase.KIND_NOT_SET); // the responses with the cluster's metadata
    var feed = AlterKeyspaceRequest.newBuilder().setName("fed").setFeedRetentionMillis(60_000);
    node.admin().alterKeyspace(feed.build());

    Stream.generate(() -> rows.async().update("count", old -> old.map(n -> n + 1)))
        .limit(10)
        .toList()
        .forEach(CompletableFuture::join);

    assertEquals(10, gate.writes.get());
  }

  @Test
  void aHundredLimitersGrantExactlyThePermits() {
    AtomicInteger receipts = new AtomicInteger();
    var rows = client.keyspace("strong").receipts(receipt -> receipts.incrementAndGet());
    var granted =
        Callers.run(100, i -> rows.rateLimiter("api", 60, Duration.ofDays(60)).tryAcquire());
    assertEquals(60, Collections.frequency(granted, true));
    assertRequestsAtMost(200);
    assertTrue(receipts.get() >= 160 && receipts.get() <= 200, receipts + " receipts");
  }

  @Test
  void exchangesOfLargeValuesEachGetAnotherValue() {
    var rows = client.keyspace("strong");
    String padding = "x".repeat(10_000);
    rows.put("large", padding);
    assertEquals(
        100, Set.copyOf(Callers.run(100, i -> rows.getAndSet("large", padding + i))).size());
    assertRequestsAtMost(301);
  }

  @Test
  @Tag("slow")
  void aHundredCallersTouchTheLargestValue() {
    var rows = client.keyspace("strong");
    String value = "x".repeat(1 << 20);
    rows.put("largest", value);
    assertFalse(
        Callers.run(100, i -> rows.getAndTouch("largest", HOUR).equals(Optional.of(value)))
            .contains(false));
    assertTrue(rows.entry("largest").orElseThrow().expiresAt().isPresent());
    assertRequestsAtMost(202);
  }

  @Test
  @Tag("slow")
  void touchesStarveNoWriterAndDoNotUndoALogout() {
    var logins = client.keyspace("strong");
    logins.put("login", "", HOUR);
    var touching =
        Callers.start(() ->
            Callers.run(
                100,
                i -> {
                  while (logins.getAndTouch("login", HOUR).isPresent()) {}
                  return true;
                }));
    Await.until("the touches are running", () -> gate.writes.get() > 10);
    try (Capstan other = Capstan.builder().seeds(node.address).deadline(LIMIT).build()) {
      var rows = other.keyspace("strong").at(Level.STRONG);
      for (int i = 0; i < 10; i++) {
        rows.update("login", old -> old.map(value -> value + "u"));
        other.transact(tx -> tx.put(rows, "login", tx.get(rows, "login").orElseThrow() + "t"));
        Await.until(
            "a replace succeeds",
            () -> {
              var entry = rows.entry("login").orElseThrow();
              return rows.replace("login", entry.version(), entry.value() + "r", HOUR).applied();
            });
      }
      assertEquals(Optional.of("utr".repeat(10)), rows.getAndDelete("login"));
      touching.join();
      assertFalse(rows.exists("login"));
    }
  }

  @Test
  @Tag("slow")
  void tenClientsShareARow() {
    var requests =
        Callers.run(
            10,
            i -> {
              try (RequestGate own = new RequestGate();
                  Capstan each = open(own)) {
                Callers.run(10, j -> LongStream.range(0, 10).map(k -> add(each, "ten")).sum());
                return own.requests.get();
              }
            });
    assertEquals(1001, add(client, "ten"));
    assertTrue(requests.stream().mapToInt(count -> count).sum() <= 4000, requests::toString);
  }

  @Test
  @Tag("slow")
  void aHundredUpdatesOfSiblingsLoseNothing() {
    client.keyspaces().ensure(KeyspaceSpec.eventual("carts").siblings());
    Resolver<String> union =
        values -> String.join(" ", new TreeSet<>(List.of(String.join(" ", values).split(" ", -1))));
    var carts = client.keyspace("carts").siblings(union);
    Callers.run(100, i -> carts.update("ann", old -> Optional.of(old.orElse("start") + " " + i)));
    assertRequestsAtMost(400);
    assertEquals(101, carts.get("ann").orElseThrow().split(" ", -1).length);
  }
}
