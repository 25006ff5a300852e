package io.capstan;

import static io.capstan.ConsumerFixture.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.capstan.internal.sdk.consumer.ChangeFailed;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Consumers that set failed changes aside. */
@SharedNode
@Timeout(180)
class DeadLetterTest {
  private final String address;
  private final ConsumerFixture test;
  private final Keyspace<String, String> source;
  private final String dead;

  DeadLetterTest(TestNode node) {
    address = node.address;
    test = new ConsumerFixture(address);
    source = test.source;
    dead = test.name + "-dead";
  }

  @AfterEach
  void close() {
    test.close();
  }

  private List<JsonNode> letters() {
    return test.client
        .keyspace(dead, Codec.utf8(), Codec.json(JsonNode.class))
        .range(test.name + "/worker/change/")
        .entries()
        .map(Entry::value)
        .toList();
  }

  private List<String> values() {
    return test.client
        .keyspace(dead)
        .range(test.name + "/worker/value/")
        .entries()
        .map(Entry::value)
        .toList();
  }

  private static void reject(ChangeEvent<?, ?> event) {
    throw new IllegalStateException("a \"quoted\"\\\nreason", new IOException("the root"));
  }

  @Test
  void onlyTheFailingChangeOfABatchIsSetAsideAndItsWritesAreDiscarded() {
    Stream.of("1", "bad", "3").forEach(value -> source.put("a", value));
    AtomicInteger attempts = new AtomicInteger();
    AtomicReference<TransactionContext> batch = new AtomicReference<>();
    test.consumer()
        .fromOldest()
        .deadLetters(dead, 2)
        .transact(
            test.appending(test.client)
                .andThen((tx, event) -> {
                  boolean isFirst = !tx.equals(batch.getAndSet(tx));
                  if (event.value().orElseThrow().equals("bad")) {
                    attempts.addAndGet(isFirst ? 1 : 0);
                    reject(event);
                  }
                }));
    test.awaitCaughtUp();
    assertEquals(Optional.of("1 3 "), test.effects.get("a"));
    assertEquals(2, attempts.get(), "only the attempts at the start of a batch count");
    assertEquals(List.of("bad"), values());
    assertEquals(
        "java.lang.IllegalStateException: a \"quoted\"\\\nreason; caused by java.io.IOException: the root",
        letters().get(0).get("error").asText());
    assertEquals(List.of(), test.state().recorded());
    assertTrue(
        test.client
            .keyspace(test.store().keyspace())
            .exists("{%s/worker}writes/%s".formatted(test.name, dead)),
        "a restore must return the letters to the time of the bookmark");
  }

  @Test
  @Tag("slow")
  void theLargestKeysAndValuesDeletesAndBinaryKeysAreSetAsideInOrder() {
    String key = "\n".repeat(4096);
    String large = "x".repeat(1 << 20);
    test.consumer().deadLetters(dead, 1).listen(DeadLetterTest::reject);
    source.put(key, large);
    source.put(key, "");
    source.delete(key);
    test.awaitCaughtUp();
    assertEquals(List.of(large, ""), values());
    assertEquals(
        List.of("put" + key, "put" + key, "delete" + key),
        letters().stream()
            .map(json -> json.get("cause").asText() + json.get("key").asText())
            .toList());

    test.raw.keyspace(test.name).put(new byte[] {-1}, new byte[0]);
    test.awaitCaughtUp();
    assertEquals(
        List.of("/w=="),
        letters().stream().flatMap(json -> json.findValuesAsText("key_base64").stream()).toList());
  }

  @Test
  @Tag("slow")
  void scannedRowsAndRefusedCommitsAreSetAside() {
    Stream.of("a", "b", "c", "d", "e", "f").forEach(key -> source.put(key, "1"));
    test.consumer()
        .fromScan()
        .deadLetters(dead, 1)
        .transact((tx, event) -> tx.increment(test.effects, "count", 1, Bounds.atMost(2)));
    test.awaitCaughtUp();
    assertEquals(Optional.of("2"), test.effects.get("count"));
    assertEquals(4, letters().stream().map(json -> json.get("key")).distinct().count());
  }

  @Test
  @Tag("slow")
  void anOutageOfTheClusterSetsNoChangeAside() throws IOException {
    try (Proxy proxy = new Proxy(address)) {
      var remote = test.open(test.builder().channels(proxy)).keyspace(test.effects.name());
      proxy.drop();
      test.consumer()
          .deadLetters(dead, 1)
          .listen(event -> {
            try {
              remote
                  .within(Duration.ofMillis(test.failures.size() < 3 ? 100 : 30_000))
                  .put("a", "done");
            } catch (CapstanException e) {
              throw new IllegalStateException("wrapped", e);
            }
          });
      source.put("a", "1");
      Await.untilPollingSlowly(
          "the change is retried", () -> test.failures.size() >= 3 || !letters().isEmpty());
      proxy.heal();
      test.awaitCaughtUp();
      assertEquals(List.of(), letters());
      assertEquals(Optional.of("done"), test.effects.get("a"));
    }
  }

  @Test
  void neitherASlowTransactionNorAMissingKeyspaceCountsAgainstAChange() {
    test.effects.put("a", "1");
    var slow =
        assertThrows(
            RefusedException.class,
            () ->
                test.client
                    .transactions()
                    .within(Duration.ofMillis(1))
                    .run(tx -> tx.put(test.effects, "a", "2")));
    assertEquals(Failure.LIMIT_EXCEEDED, slow.failure());
    assertFalse(new ChangeFailed(slow).countsAgainstTheChange(new ConsumerFailures()));
    var missing = assertThrows(RefusedException.class, () -> test.client.keyspace("none").get("a"));
    assertFalse(new ChangeFailed(missing).countsAgainstTheChange(new ConsumerFailures()));
    var large = assertThrows(RefusedException.class, () -> source.put("k".repeat(5000), ""));
    assertTrue(new ChangeFailed(large).countsAgainstTheChange(new ConsumerFailures()));
  }

  @Test
  @Tag("slow")
  void aChangeStaysPendingWhileItsLetterCannotBeWritten() {
    test.consumer(test.client).deadLetters(dead, 1).listen(DeadLetterTest::reject);
    test.client.keyspaces().drop(dead);
    source.put("a", "1");
    Await.untilPollingSlowly(
        "the error is stored", () -> test.state().errors().toString().contains(dead));
    assertEquals(1, test.state().failing().size());

    test.client.keyspaces().ensure(KeyspaceSpec.strong(dead));
    test.awaitCaughtUp();
    assertEquals(List.of("1"), values());
  }

  @Test
  @Tag("slow")
  void aChangeThatWasSkippedDuringItsLastAttemptGetsNoLetter() {
    var release = new CompletableFuture<Boolean>();
    List<String> seen = new CopyOnWriteArrayList<>();
    test.consumer()
        .deadLetters(dead, 2)
        .listen(event -> {
          seen.add(event.value().orElseThrow());
          if (event.value().orElseThrow().equals("bad")) {
            var unused = seen.size() == 2 && release.join();
            reject(event);
          }
        });
    source.put("a", "bad");
    source.put("a", "2");
    Await.until("the last attempt runs", () -> seen.size() == 2);
    assertTrue(
        test.store().failures(test.id()).skip(test.state().failing().get(0).id()).isPresent());
    release.complete(true);
    test.awaitCaughtUp();
    assertEquals(List.of("bad", "bad", "2"), seen);
    assertEquals(List.of(), letters());
  }

  @Test
  void anUnusableKeyspaceIsRefusedAtTheStart() {
    assertThrows(IllegalArgumentException.class, () -> test.consumer().deadLetters(dead, 0));
    assertThrows(IllegalArgumentException.class, () -> test.consumer().deadLetters(test.name, 1));
    assertContains(
        assertThrows(
            RefusedException.class,
            () -> test.consumer().deadLetters("eventual", 1).listen(DeadLetterTest::reject)),
        "STRONG");
  }
}
