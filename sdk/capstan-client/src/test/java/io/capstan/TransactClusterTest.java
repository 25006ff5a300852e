package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.ChangeShardsRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Sessions and contention, on three nodes with three shards. */
@Tag("slow")
@Timeout(240)
class TransactClusterTest {
  private static final List<String> KEYS =
      IntStream.range(0, 10).mapToObj(i -> "account" + i).toList();

  private static ThreeNodes cluster;
  private static Capstan client;
  private static Keyspace<String, Long> accounts;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    cluster = ThreeNodes.serving(directory, "--strong-shards=3");
    client = Capstan.builder().seeds(cluster.addresses()).deadline(Duration.ofMinutes(2)).build();
    client.connect();
    accounts = client.keyspace("strong", Codec.utf8(), Codec.number());
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void aResumedSessionSeesItsWholeTransactionAtFollowers() {
    for (long round = 0; round < 30; round++) {
      long value = round;
      Session session = client.newSession();
      client
          .transactions()
          .in(session)
          .run(tx -> KEYS.forEach(key -> tx.put(accounts.in(session), key, value)));
      var seen = accounts.in(Session.parse(session.text())).at(Level.SESSION).getAll(KEYS);
      assertEquals(Collections.nCopies(KEYS.size(), value), List.copyOf(seen.values()));
    }
  }

  @Test
  void contendedTransfersAllCommitAndReadersAlwaysSeeTheTotal() {
    client.transact(tx -> KEYS.forEach(key -> tx.put(accounts, key, 100L)));
    ExecutorService threads = Threads.fixed("transfers", 60);
    try {
      var done =
          CompletableFuture.allOf(
              IntStream.range(0, 120)
                  .mapToObj(i ->
                      CompletableFuture.runAsync(() -> transfer(i % 10, (i + 3) % 10), threads))
                  .toArray(CompletableFuture<?>[]::new));
      do {
        assertEquals(
            1000, accounts.at(Level.STRONG).getAll(KEYS).values().stream().mapToLong(n -> n).sum());
        long total =
            client.transactAndGet(
                tx -> KEYS.stream().mapToLong(key -> tx.get(accounts, key).orElseThrow()).sum());
        assertEquals(1000, total);
      } while (!done.isDone());
      done.join();
    } finally {
      threads.shutdownNow();
    }
    assertEquals(Set.of(100L), Set.copyOf(accounts.getAll(KEYS).values()));
  }

  @Test
  void aWriterScansAndIncrementsAcrossASplit() {
    fill("writer", 1);
    AtomicInteger runs = new AtomicInteger();
    client.transact(tx -> {
      tx.scan(accounts, "writer").forEach(row -> tx.increment(accounts, row.key(), 1));
      if (runs.incrementAndGet() == 1) {
        split(0);
      }
    });
    assertEquals(Collections.nCopies(40, 2L), accounts.scan("writer").map(Entry::value).toList());
  }

  @Test
  void aReadersSnapshotSurvivesASplit() {
    fill("reader", 0);
    AtomicInteger runs = new AtomicInteger();
    List<Long> seen =
        client.transactAndGet(tx -> {
          tx.get(accounts, "reader0");
          if (runs.incrementAndGet() == 2) {
            split(1);
          }
          fill("reader", runs.get());
          return tx.scan(accounts, "reader").stream().map(Entry::value).toList();
        });
    assertEquals(Collections.nCopies(40, 1L), seen);
  }

  @Test
  void holdsSurviveASplitAndLaterTokensAreHigher() {
    List<FencedLock> locks =
        IntStream.range(0, 30)
            .mapToObj(i -> accounts.lock("split" + i, Duration.ofHours(1)))
            .toList();
    List<Hold> holds = locks.stream().map(FencedLock::acquire).toList();
    split(2);

    client.transact(tx -> holds.forEach(tx::require));
    for (int i = 0; i < locks.size(); i++) {
      holds.get(i).close();
      try (Hold next = locks.get(i).tryAcquire(Duration.ZERO).orElseThrow()) {
        assertTrue(next.token() > holds.get(i).token());
      }
    }
  }

  private static void fill(String prefix, long value) {
    try (Capstan other =
        Capstan.builder().seeds(cluster.addresses()).deadline(Duration.ofMinutes(1)).build()) {
      Batch<String, String> batch = other.keyspace("strong").batch();
      IntStream.range(0, 40).forEach(i -> batch.put(prefix + i, "" + value));
      batch.commit();
    }
  }

  private static void split(int shard) {
    try (CapstanClient operator =
        CapstanClient.builder()
            .seeds(cluster.addresses())
            .deadline(Duration.ofMinutes(1))
            .build()) {
      Supplier<Integer> slices =
          () -> Await.result(operator.cluster()).shards().get(shard).getSlices();
      int before = slices.get();
      var split =
          ChangeShardsRequest.newBuilder()
              .setSplit(ChangeShardsRequest.Split.newBuilder().setShard(shard))
              .build();
      Await.untilPollingSlowly(
          "no other split is running",
          () ->
              Await.result(
                  operator.admin().changeShards(split).handle((plan, failure) -> failure == null)));
      Await.untilPollingSlowly("the shard has split", () -> slices.get() < before);
    }
  }

  private static void transfer(int from, int to) {
    client.transact(tx -> {
      tx.put(accounts, KEYS.get(from), tx.get(accounts, KEYS.get(from)).orElseThrow() - 1);
      tx.put(accounts, KEYS.get(to), tx.get(accounts, KEYS.get(to)).orElseThrow() + 1);
    });
  }
}
