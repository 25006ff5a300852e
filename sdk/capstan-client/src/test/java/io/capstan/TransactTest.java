package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.ChangeShardsRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The semantics and refusals of transactions, on a node with four shards. */
@Timeout(120)
class TransactTest {
  private static TestNode node;
  private static Capstan client;
  private static Capstan other;
  private static Keyspace<String, String> rows;

  private final AtomicInteger runs = new AtomicInteger();

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = Fixtures.startNode(directory);
    client = Capstan.builder().seeds(node.address).deadline(Duration.ofSeconds(30)).build();
    other = Capstan.builder().seeds(node.address).deadline(Duration.ofSeconds(30)).build();
    rows = client.keyspace("strong");
    Fixtures.createWithHistory(node.address, "history", false);
  }

  @AfterAll
  static void stop() {
    client.close();
    other.close();
    node.close();
  }

  @Test
  void aTransactionSeesItsOwnWritesAndOthersSeeThemAfterTheCommit() {
    Fixtures.createTagged(node.address, "numbers");
    Keyspace<String, Long> numbers = client.keyspace("numbers", Codec.utf8(), Codec.number());
    rows.put("own", "old");
    String result =
        client.transactAndGet(tx -> {
          String old = tx.get(rows, "own").orElseThrow();
          tx.delete(rows, "own");
          tx.put(numbers, "own", tx.get(numbers, "own").orElse(7L), Duration.ofHours(1));
          assertEquals(Optional.empty(), tx.get(rows, "own"));
          assertEquals(Map.of("own", 7L), tx.getAll(numbers, List.of("own", "none", "none")));
          assertFalse(other.keyspace("numbers").at(Level.STRONG).exists("own"));
          return old;
        });
    assertEquals("old", result);
    assertFalse(rows.exists("own"));
    assertEquals(Optional.of(7L), numbers.get("own"));
    assertTrue(numbers.entry("own").orElseThrow().expiresAt().isPresent());
  }

  @Test
  void aChangeOfARowThatWasOnlyReadRunsTheBodyAgain() {
    client.transact(tx -> {
      Optional<String> source = tx.get(rows, "source");
      if (runs.incrementAndGet() < 3) {
        other.keyspace("strong").put("source", "v" + runs);
      }
      assertEquals(source, tx.get(rows, "source"));
      tx.put(rows, "copy", source.orElse("absent"));
    });
    assertEquals(3, runs.get());
    assertEquals(Optional.of("v2"), rows.get("copy"));
  }

  @Test
  void aReaderFinishesAlthoughItsRowsChangeBetweenAllReads() {
    List<String> keys = keys("hot", 10);
    Set<Optional<String>> seen =
        client.transactAndGet(tx -> {
          runs.incrementAndGet();
          Set<Optional<String>> values = new HashSet<>();
          for (String key : keys) {
            values.add(tx.get(rows, key));
            overwrite(keys, key + runs);
          }
          return values;
        });
    assertEquals(1, seen.size());
    assertEquals(2, runs.get());
  }

  @Test
  void anExceptionPropagatesOnlyIfTheReadsWereConsistent() {
    List<String> keys = keys("torn", 2);
    overwrite(keys, "old");
    Consumer<TransactionContext> body =
        tx -> {
          String first = tx.get(rows, "torn0").orElseThrow();
          if (runs.incrementAndGet() == 1) {
            overwrite(keys, "new");
          }
          tx.put(rows, "aborted", "v");
          throw new ArithmeticException(first + " " + tx.get(rows, "torn1").orElseThrow());
        };
    assertEquals(
        "new new",
        assertThrows(ArithmeticException.class, () -> client.transact(body)).getMessage());
    assertFalse(rows.exists("aborted"));
  }

  @Test
  void misuseIsRefused() {
    TransactionContext leaked = client.transactAndGet(tx -> tx);
    assertThrows(IllegalStateException.class, () -> leaked.put(rows, "k", "v"));
    client.transact(tx -> {
      assertThrows(IllegalStateException.class, () -> client.transact(inner -> {}));
      assertThrows(IllegalStateException.class, () -> rows.get("k"));
      assertThrows(IllegalStateException.class, () -> rows.put("k", "v"));
      assertThrows(IllegalStateException.class, () -> rows.scan().iterator().hasNext());
      assertThrows(IllegalArgumentException.class, () -> tx.get(other.keyspace("strong"), "k"));
      assertThrows(IllegalArgumentException.class, () -> tx.get(rows.in(client.newSession()), "k"));
    });
    assertFalse(rows.exists("k"));
  }

  @Test
  void otherKindsOfKeyspacesAreRefused() {
    assertRefused(
        Failure.OPERATION_UNSUPPORTED, "EVENTUAL", tx -> tx.get(client.keyspace("eventual"), "k"));
    assertRefused(
        Failure.OPERATION_UNSUPPORTED,
        "has history",
        tx -> tx.delete(client.keyspace("history"), "k"));
    assertRefused(
        Failure.KEYSPACE_UNKNOWN, "nowhere", tx -> tx.get(client.keyspace("nowhere"), "k"));
  }

  @Test
  void keysAndBytesAreLimited() {
    client.transact(tx -> keys("many", 512).forEach(key -> tx.put(rows, key, "v")));
    assertEquals(512, rows.at(Level.STRONG).getAll(keys("many", 600)).size());
    assertRefused(Failure.LIMIT_EXCEEDED, "513 keys", tx -> tx.getAll(rows, keys("many", 513)));
    String large = "x".repeat(1 << 20);
    assertRefused(
        Failure.LIMIT_EXCEEDED,
        "bytes",
        tx -> keys("huge", 4).forEach(key -> tx.put(rows, key, large)));
    assertFalse(rows.exists("huge0"));
  }

  @Test
  void aRecreatedKeyspaceIsFound() {
    Fixtures.createTagged(node.address, "again");
    Keyspace<String, String> again = client.keyspace("again");
    again.put("k", "old");
    drop("again");
    Fixtures.createTagged(node.address, "again");
    client.transact(tx -> tx.put(again, "k", tx.get(again, "k").orElse("new")));
    assertEquals(Optional.of("new"), again.get("k"));
  }

  @Test
  void aBatchAcrossShardsIsAllOrNothing() {
    List<String> keys = keys("batch", 12);
    overwrite(keys, "old");
    Batch<String, String> batch = rows.batch();
    keys.forEach(key -> batch.put(key, "new"));
    Version taken = rows.put("taken", "v");
    Conditional<String> result = batch.putIfAbsent("taken", "w").commit();
    assertFalse(result.applied());
    assertEquals(Optional.of(taken), result.version());
    List<String> twice = Collections.nCopies(2, keys).stream().flatMap(List::stream).toList();
    assertEquals(
        Collections.nCopies(12, "old"), List.copyOf(rows.at(Level.STRONG).getAll(twice).values()));
  }

  @Test
  void strongMultiGetsWorkWhereSnapshotsDoNot() {
    List<String> keys = keys("large", 6);
    Keyspace<String, String> history = client.keyspace("history");
    for (String key : keys) {
      rows.put(key, "x".repeat(800_000));
      history.put(key, "v");
    }
    assertEquals(6, history.at(Level.STRONG).getAll(keys).size());
    assertEquals(6, rows.at(Level.STRONG).getAll(keys).size());
  }

  @Test
  void anUnknownCommitIsResolvedAfterASplitAndAppliedOnce() throws IOException {
    List<String> keys = keys("lost", 32);
    try (Proxy proxy = new Proxy(node.address);
        Capstan cut = Capstan.builder().seeds(node.address).channels(proxy).build()) {
      cut.connect(Duration.ofSeconds(30));
      proxy.mute();
      Consumer<TransactionContext> body =
          tx -> {
            runs.incrementAndGet();
            keys.forEach(key -> tx.put(cut.keyspace("strong"), key, "first"));
          };
      var unknown =
          assertThrows(
              OutcomeUnknownException.class,
              () -> cut.transactions().within(Duration.ofSeconds(2)).run(body));
      Await.untilPollingSlowly("the transaction has committed", () -> rows.exists("lost0"));
      overwrite(keys, "later");
      splitThePrimary();
      assertTrue(client.outcome(unknown.requestId().orElseThrow()).isApplied());
      proxy.heal();
      assertTrue(unknown.pendingWrite().orElseThrow().settle(Duration.ofSeconds(30)));
    }
    assertEquals(1, runs.get());
    assertEquals(Set.of("later"), Set.copyOf(rows.at(Level.STRONG).getAll(keys).values()));
  }

  @Test
  void aMultiGetIsASnapshotOnceItsKeyspaceIsRecreatedWithoutHistory() {
    Fixtures.createWithHistory(node.address, "changed", false);
    var changed =
        client.keyspace("changed").at(Level.STRONG).receipts(receipt -> runs.incrementAndGet());
    assertEquals(Map.of(), changed.getAll(keys("k", 32)));
    assertTrue(runs.getAndSet(0) > 1);
    drop("changed");
    Fixtures.createTagged(node.address, "changed");
    assertEquals(Map.of(), changed.getAll(keys("k", 32)));
    assertEquals(1, runs.get());
  }

  @Test
  void aWriteThatFailsBeforeItIsEncodedPreventsTheCommit() {
    Consumer<TransactionContext> body =
        tx -> {
          tx.put(rows, "half", "v");
          assertThrows(
              IllegalArgumentException.class, () -> tx.delete(other.keyspace("strong"), "k"));
        };
    assertThrows(IllegalStateException.class, () -> client.transact(body));
    assertFalse(rows.exists("half"));
  }

  @Test
  void checkedExceptionsAndErrorsAreValidatedToo() {
    for (Throwable thrown : List.of(new IOException(), new StackOverflowError())) {
      List<TransactionContext> attempts = new ArrayList<>();
      Consumer<TransactionContext> body =
          tx -> {
            attempts.add(tx);
            keys("odd", 2).forEach(key -> overwrite(List.of(key), tx.get(rows, key).orElse("v")));
            throwUnchecked(thrown);
          };
      assertThrows(thrown.getClass(), () -> client.transact(body));
      assertEquals(2, attempts.size());
      assertThrows(IllegalStateException.class, () -> attempts.get(1).delete(rows, "k"));
    }
  }

  @Test
  void anUnknownCommitCanBeLookedUpAfterOneOfItsKeyspacesIsDropped() throws IOException {
    Fixtures.createTagged(node.address, "dropped");
    try (Proxy proxy = new Proxy(node.address);
        Capstan cut = Capstan.builder().seeds(node.address).channels(proxy).build()) {
      cut.connect(Duration.ofSeconds(30));
      proxy.mute();
      Consumer<TransactionContext> body =
          tx -> {
            keys("kept", 32).forEach(key -> tx.put(cut.keyspace("strong"), key, "v"));
            tx.put(cut.keyspace("dropped"), "k", "v");
          };
      var unknown =
          assertThrows(
              OutcomeUnknownException.class,
              () -> cut.transactions().within(Duration.ofSeconds(2)).run(body));
      Await.untilPollingSlowly("the transaction has committed", () -> rows.exists("kept0"));
      drop("dropped");
      proxy.heal();
      PendingWrite write = unknown.pendingWrite().orElseThrow();
      var still =
          assertThrows(OutcomeUnknownException.class, () -> write.settle(Duration.ofSeconds(30)));
      assertTrue(still.toString().contains("a keyspace was dropped"), still::toString);
      assertTrue(cut.outcome(still.requestId().orElseThrow()).isApplied());
    }
  }

  @SuppressWarnings("unchecked") // throws a checked exception as Kotlin does
  private static <E extends Throwable> void throwUnchecked(Throwable thrown) throws E {
    throw (E) thrown;
  }

  private static void drop(String keyspace) {
    try (CapstanClient operator = CapstanClient.builder().seeds(node.address).build()) {
      operator.admin().dropKeyspace(keyspace).toCompletableFuture().join();
    }
  }

  /** Moves all but one slice out of the shard with the highest id, which is the primary. */
  private static void splitThePrimary() {
    try (CapstanClient operator = CapstanClient.builder().seeds(node.address).build()) {
      var split = ChangeShardsRequest.Split.newBuilder().setShard(3).setAtSlice(193);
      operator
          .admin()
          .changeShards(ChangeShardsRequest.newBuilder().setSplit(split).build())
          .toCompletableFuture()
          .join();
      Await.untilPollingSlowly(
          "the shard has split",
          () -> operator.cluster().toCompletableFuture().join().shards().get(3).getSlices() == 1);
    }
  }

  private static List<String> keys(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
  }

  private static void overwrite(List<String> keys, String value) {
    Batch<String, String> batch = other.keyspace("strong").batch();
    keys.forEach(key -> batch.put(key, value));
    assertTrue(batch.commit().applied());
  }

  private static void assertRefused(Failure code, String text, Consumer<TransactionContext> body) {
    RefusedException refused = assertThrows(RefusedException.class, () -> client.transact(body));
    assertEquals(code, refused.failure());
    assertTrue(refused.toString().contains(text), refused::toString);
  }
}
