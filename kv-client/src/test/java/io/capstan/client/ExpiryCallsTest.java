package io.capstan.client;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.RequestFrame;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes to a cluster of release 3, whose nodes would ignore a request to keep the expiry. */
class ExpiryCallsTest {
  private static final byte[] KEY = {1};

  private final List<Operation> sent = new CopyOnWriteArrayList<>();
  private final ManualTime time = new ManualTime();
  private FakeCluster cluster;
  private CapstanClient client;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(1);
    cluster.formatIs(9);
    client = open(cluster.client());
    time.awaitUnary(
        client
            .admin()
            .createKeyspace("bank", Mode.MODE_STRONG, KeyspaceOptions.getDefaultInstance()));
    cluster
        .node(1)
        .always((item, link) -> {
          sent.add(item.getOperation());
          Behaviour.honest().handle(item, link);
        });
  }

  private CapstanClient open(CapstanClient.Builder builder) {
    return time.open(builder.deadline(Duration.ofMinutes(1)));
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void aReplacementSendsTheRemainingTtlByTheClusterClock() throws Exception {
    cluster.timeIs(Instant.EPOCH);
    Value row = new Value(KEY, KEY, Optional.of(Instant.EPOCH.plus(Duration.ofMinutes(150))));

    time.awaitUnary(client.keyspaceAsync("bank").replaceKeepingExpiry(KEY, row, KEY));

    assertFalse(sent.get(0).getCompareAndSet().getKeepExpiry());
    assertEquals(2, Duration.ofMillis(sent.get(0).getCompareAndSet().getTtlMillis()).toHours());
  }

  /** The fake shard's clock is fixed at 0. */
  @ParameterizedTest
  @ValueSource(ints = {-30, 30, 1440})
  void aReplacementCorrectsTheExpiryIfNoNodeReportsItsTime(int minutesAhead) throws Exception {
    cluster.refusesTimeRequests();
    try (CapstanClient skewed =
        open(cluster.client().clock(() -> Instant.ofEpochSecond(60L * minutesAhead)))) {
      time.awaitUnary(skewed.keyspaceAsync("bank").clusterClock());
      Keyspace bank = skewed.keyspace("bank");
      bank.put(KEY, KEY, Duration.ofMinutes(150));
      Value row = bank.get(KEY).value().orElseThrow();

      for (int i = 0; i < 5; i++) {
        CasOutcome outcome =
            Outcomes.done(skewed.keyspaceAsync("bank").replaceKeepingExpiry(KEY, row, KEY)).value();
        row = bank.get(KEY).value().orElseThrow();
        assertArrayEquals(row.version(), outcome.version().orElseThrow());
        assertEquals(150, row.expiresAt().orElseThrow().getEpochSecond() / 60.0, 2);
      }
    }
  }

  @Test
  void anEventualPutDoesNotDependOnTheTimeAndKeepsItsOrder() throws Exception {
    cluster.ignoresTimeRequests();
    List<RequestFrame.Item> puts = recordEventualPuts(client, Behaviour.honest());
    AsyncKeyspace cache = client.keyspaceAsync("cache");

    var first =
        cache
            .with(cache.options().withDeadline(Duration.ofSeconds(2)))
            .put(KEY, KEY, Duration.ofSeconds(10));
    Outcomes.done(cache.put(KEY, KEY));
    time.runFor(Duration.ofSeconds(1));
    Outcomes.done(first);

    puts.sort(Comparator.comparing(ExpiryCallsTest::stamp));
    assertEquals(List.of(10_000L, 0L), puts.stream().map(ExpiryCallsTest::ttl).distinct().toList());
  }

  @Test
  void everyAttemptOfAnEventualPutExpiresByTheClusterClock() throws Exception {
    cluster.timeIs(Instant.ofEpochSecond(3600));
    try (CapstanClient behind = open(cluster.client().clock(() -> Instant.ofEpochSecond(1)))) {
      AtomicInteger attempts = new AtomicInteger();
      List<RequestFrame.Item> puts =
          recordEventualPuts(
              behind,
              (item, link) ->
                  (attempts.incrementAndGet() == 1 ? Behaviour.breakStream() : Behaviour.honest())
                      .handle(item, link));
      AsyncKeyspace cache = behind.keyspaceAsync("cache");

      Outcomes.done(cache.put(KEY, KEY, Duration.ofHours(1)));
      assertEquals(puts.get(0).getOperation(), puts.get(1).getOperation());
      time.awaitUnary(cache.putUntil(KEY, KEY, Instant.ofEpochSecond(7200)));

      puts.forEach(put -> assertEquals(120, (stamp(put).time().millis() + ttl(put)) / 60_000.0, 2));
    }
  }

  private List<RequestFrame.Item> recordEventualPuts(CapstanClient writer, Behaviour then) {
    time.awaitUnary(
        writer
            .admin()
            .createKeyspace("cache", Mode.MODE_EVENTUAL, KeyspaceOptions.getDefaultInstance()));
    time.awaitUnary(writer.keyspaceAsync("cache").described());
    List<RequestFrame.Item> puts = new CopyOnWriteArrayList<>();
    for (int node = 1; node <= 3; node++) {
      cluster
          .node(node)
          .always((item, link) -> {
            if (item.getOperation().hasPut()) {
              puts.add(item);
            }
            then.handle(item, link);
          });
    }
    return puts;
  }

  private static Stamp stamp(RequestFrame.Item put) {
    return (Stamp) Version.parse(put.getHeader().getStamp().toByteArray());
  }

  private static long ttl(RequestFrame.Item put) {
    return put.getOperation().getPut().getTtlMillis();
  }

  @Test
  void otherWritesAreNotSentUntilTheUpgradeIsFinished() {
    // Blocking calls fetch the view here, and their retries need real timers.
    client.close();
    client = cluster.client().deadline(Duration.ofMinutes(1)).build();
    Keyspace bank = client.keyspace("bank");
    assertUnsupported(() -> bank.putKeepingExpiry(KEY, KEY, Duration.ZERO));
    assertUnsupported(
        () -> bank.compareAndSetKeepingExpiry(KEY, Expected.present(), KEY, Duration.ZERO));
    assertUnsupported(
        () -> client.transact(tx -> tx.putKeepingExpiry("bank", KEY, KEY, Duration.ZERO)));
    assertEquals(List.of(), sent);

    cluster.formatIs(10);
    bank.putKeepingExpiry(KEY, KEY, Duration.ZERO);
    assertTrue(sent.get(0).getPut().getKeepExpiry());
  }

  private static void assertUnsupported(Executable write) {
    assertEquals(
        Failure.VERSION_UNSUPPORTED, assertThrows(CapstanException.class, write).failure());
  }
}
