package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.server.node.Seams;
import io.capstan.server.testing.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Expiry on a node with four shards, for a client whose clock is a day ahead. */
@Timeout(120)
class ExpiryTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final InstantSource NODE_CLOCK =
      InstantSource.offset(InstantSource.system(), Duration.ofDays(-1));

  private static TestNode node;
  private static Capstan client;
  private static Keyspace<String, String> rows;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = Fixtures.startNode(directory, Seams.system().withClock(NODE_CLOCK));
    client = Capstan.builder().seeds(node.address).deadline(Duration.ofSeconds(60)).build();
    rows = client.keyspace("strong");
  }

  @AfterAll
  static void stop() {
    client.close();
    node.close();
  }

  @Test
  void concurrentUpdatesKeepTheExactExpiry() {
    rows.put("login", "", HOUR);
    Optional<Instant> expiry = expiry("login");

    IntStream.range(0, 20)
        .mapToObj(i -> rows.async().update("login", old -> old.map(value -> value + "x")))
        .toList()
        .forEach(CompletableFuture::join);

    assertEquals(Optional.of("x".repeat(20)), rows.get("login"));
    assertEquals(expiry, expiry("login"));
  }

  @Test
  void theTtlOfAnUpdateAppliesOnlyToANewRow() {
    rows.update("cart", old -> Optional.of("a"), HOUR);
    Instant expiry = expiry("cart").orElseThrow();
    rows.update("cart", old -> Optional.of("b"), Duration.ofDays(9));
    assertEquals(Optional.of(expiry), expiry("cart"));

    rows.persist("cart");
    rows.update("cart", old -> Optional.of("c"), HOUR);
    assertEquals(Optional.empty(), expiry("cart"));
  }

  @Test
  void anUpdateKeepsTheLease() {
    Fixtures.createWithHistory(node.address, "history", false);
    Keyspace<String, String> members = client.keyspace("history");
    try (Lease lease = members.history().lease("me", HOUR)) {
      members.history().transaction().put("me", "starting", lease).commit();
      members.update("me", old -> Optional.of("serving"));
      assertEquals(Optional.of("serving"), members.get("me"));
    }
    assertFalse(members.at(Level.STRONG).exists("me"));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 16})
  void aTransactionKeepsTheExpiryOfReadAndUnreadRows(int count) {
    List<String> keys = IntStream.range(0, count).mapToObj(i -> count + "/" + i).toList();
    keys.forEach(key -> rows.put(key, "", HOUR));
    var expiries = keys.stream().map(ExpiryTest::expiry).toList();

    client.transact(tx -> keys.forEach(key -> tx.putKeepingExpiry(rows, key, "a")));
    client.transact(tx ->
        tx.getAll(rows, keys).forEach((key, old) -> tx.putKeepingExpiry(rows, key, old + "b")));

    assertEquals(expiries, keys.stream().map(ExpiryTest::expiry).toList());
    keys.forEach(key -> assertEquals(Optional.of("ab"), rows.get(key)));
  }

  @Test
  void aTransactionKeepsTheExpiryOfItsOwnEarlierWrite() {
    rows.put("deleted", "", HOUR);
    rows.put("overwritten", "", HOUR);
    List<String> keys = List.of("deleted", "overwritten", "expiring", "created");

    client.transact(tx -> {
      tx.delete(rows, "deleted");
      tx.put(rows, "overwritten", "");
      tx.put(rows, "expiring", "", HOUR);
      tx.putKeepingExpiry(rows, "created", "", HOUR);
      keys.forEach(key -> tx.putKeepingExpiry(rows, key, "last"));
    });

    assertEquals(
        List.of(false, false, true, true),
        keys.stream().map(key -> expiry(key).isPresent()).toList());
    keys.forEach(key -> assertEquals(Optional.of("last"), rows.get(key)));
  }

  @Test
  void aCallerWhoseClockIsAheadTakesOnlyItsOwnPermits() {
    assertTrue(rows.rateLimiter("api", 10, HOUR).tryAcquire());

    var accurate =
        new RateLimiter(
            rows.async(), "api", 10, HOUR, () -> CompletableFuture.completedFuture(NODE_CLOCK));
    assertTrue(accurate.tryAcquire(9));
    assertFalse(accurate.tryAcquire());
  }

  @Test
  void anEventualRowOfAClientWhoseClockIsBehindGetsItsWholeTtl() {
    byte[] key = {1};
    Duration ttl = Duration.ofMinutes(10);
    InstantSource behind = InstantSource.offset(NODE_CLOCK, Duration.ofMinutes(-30));
    try (CapstanClient late =
            CapstanClient.builder()
                .seeds(node.address)
                .clock(behind)
                .deadline(Duration.ofSeconds(60))
                .build();
        CapstanClient exact =
            CapstanClient.builder()
                .seeds(node.address)
                .clock(NODE_CLOCK)
                .deadline(Duration.ofSeconds(60))
                .build()) {
      // A put gives up a slow measurement of the time, whereas this call retries it.
      late.keyspaceAsync("eventual").clusterClock().toCompletableFuture().join();
      // In the second round, the session's stamps have caught up with the row that it read.
      for (int round = 0; round < 2; round++) {
        late.keyspace("eventual").put(key, key, ttl);
        Instant expiry =
            late.keyspace("eventual").get(key).value().orElseThrow().expiresAt().orElseThrow();
        assertEquals(600, Duration.between(NODE_CLOCK.instant(), expiry).toMillis() / 1000.0, 120);

        exact.keyspace("eventual").put(key, key);
        assertTrue(late.keyspace("eventual").get(key).value().isPresent());
      }
    }
  }

  private static Optional<Instant> expiry(String key) {
    return rows.entry(key).orElseThrow().expiresAt();
  }
}
