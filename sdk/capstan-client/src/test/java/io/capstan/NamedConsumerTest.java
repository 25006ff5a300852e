package io.capstan;

import static io.capstan.ConsumerFixture.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.ScanRange;
import io.capstan.client.consumer.ConsumerStore;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.AlterKeyspaceRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Named consumers on one node with four shards. */
@SharedNode
@Timeout(180)
class NamedConsumerTest {
  private final String address;
  private final ConsumerFixture test;
  private final Keyspace<String, String> source;
  private final List<String> seen = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Boolean> release = new CompletableFuture<>();

  NamedConsumerTest(TestNode node) {
    address = node.address;
    test = new ConsumerFixture(address);
    source = test.source;
  }

  @AfterEach
  void close() {
    release.complete(true);
    test.close();
  }

  private void record(ChangeEvent<String, String> event) {
    seen.add(event.toString());
  }

  private void recordAndBlock(ChangeEvent<String, String> event) {
    record(event);
    release.join();
  }

  private void awaitEvent() {
    Await.until("the handler is called", () -> !seen.isEmpty());
  }

  private List<String> drain(NamedConsumer<String, String> consumer) {
    seen.clear();
    ConsumerHandle handle = consumer.listen(this::record);
    test.awaitCaughtUp();
    handle.close();
    Await.result(handle.ended());
    return List.copyOf(seen);
  }

  @Test
  void theStartPositionAppliesOnlyToANewOrResetConsumer() {
    var consumer = test.consumer().prefix("a");
    source.put("a", "1");
    assertEquals(List.of(), drain(consumer));
    source.put("a", "2");
    source.put("b", "1");
    assertEquals(List.of("PUT a = 2"), drain(consumer.fromOldest()));

    consumer.fromOldest().reset();
    assertEquals(List.of("PUT a = 1", "PUT a = 2"), drain(consumer));
    consumer.fromScan().reset();
    assertEquals(List.of("EXISTING a = 2"), drain(consumer));
    assertEquals(List.of(), test.failures);
  }

  @Test
  @Tag("slow")
  void misuseIsRefused() {
    assertThrows(IllegalArgumentException.class, () -> test.client.consumer("a}b", source));
    assertThrows(IllegalArgumentException.class, () -> test.consumer().storedIn(test.name).reset());
    assertThrows(
        RefusedException.class, () -> test.consumer().storedIn("eventual").listen(this::record));
    assertContains(
        assertThrows(
            RefusedException.class,
            () -> test.client.consumer("x", test.effects).listen(this::record)),
        "--feed");
    test.consumer().reset();
    assertContains(
        assertThrows(
            RefusedException.class, () -> test.consumer().prefix("a").listen(this::record)),
        "another prefix");
  }

  @Test
  void aFailingChangeIsRetriedAfterItsPredecessorsHaveCommitted() {
    Stream.of("1", "2", "bad", "4").forEach(value -> source.put("a", value));
    ConsumerHandle handle =
        test.consumer()
            .fromOldest()
            .transact(
                test.appending(test.client)
                    .andThen((tx, event) -> {
                      if (event.value().orElseThrow().equals("bad") && !release.isDone()) {
                        throw new IllegalStateException("not yet");
                      }
                    }));
    Await.until("the change is retried", () -> test.failures.size() >= 2);
    assertEquals(Optional.of("1 2 "), test.effects.get("a"));
    assertContains(handle.failure(), "not yet");

    release.complete(true);
    test.awaitCaughtUp();
    assertEquals(Optional.of("1 2 bad 4 "), test.effects.get("a"));
  }

  @Test
  void theLagGrowsWhileTheHandlerIsStuck() {
    ConsumerHandle handle = test.consumer().listen(this::recordAndBlock);
    var search = test.registry.find("capstan.client.consumer.lag").tag("consumer", "worker");
    var gauge = Objects.requireNonNull(search.timeGauge());
    source.put("a", "1");
    awaitEvent();
    double before = gauge.value(TimeUnit.MILLISECONDS);
    Await.until("the lag grows", () -> gauge.value(TimeUnit.MILLISECONDS) > before + 50);
    assertFalse(test.consumer().lag().isZero());

    release.complete(true);
    Await.until("the lag is gone", () -> handle.lag().isZero());
    handle.close();
    Await.result(handle.ended());
    assertNull(search.timeGauge());
  }

  @Test
  void aResetFencesATransactionInProgress() {
    ConsumerHandle handle =
        test.consumer()
            .transact(test.appending(test.client).andThen((tx, event) -> recordAndBlock(event)));
    source.put("a", "1");
    awaitEvent();
    test.consumer().reset();
    release.complete(true);
    source.put("a", "2");
    test.awaitCaughtUp();
    handle.close();
    assertEquals(Optional.of("2 "), test.effects.get("a"));
  }

  @Test
  void anInstanceWithTheOldPrefixSkipsNothingAfterAReset() {
    var old = test.consumer().instanceTimeout(Duration.ofHours(1)).prefix("a");
    ConsumerHandle handle = old.listen(this::record);
    test.awaitOwners(1);
    var changed = test.consumer().prefix("b");
    changed.reset();
    IntStream.range(0, 16).forEach(i -> source.put("b" + i, "1"));
    source.put("a", "1");
    assertContains(
        Callers.failure(RefusedException.class, handle.ended().toCompletableFuture()),
        "another prefix");

    assertEquals(16, drain(changed).size());
  }

  @Test
  @Tag("slow")
  void aResetToNowRepeatsNoEffect() {
    test.consumer().transact(test.appending(test.client));
    var resets =
        Callers.start(() -> {
          for (int i = 0; i < 20; i++) {
            var before = test.effects.get("a");
            Await.until("the instance works", () -> !test.effects.get("a").equals(before));
            test.consumer().reset();
          }
          return true;
        });
    for (int i = 0; !resets.isDone(); i++) {
      source.put("a", "" + i);
    }
    resets.join();
    test.awaitCaughtUp();
    List<String> handled = List.of(test.effects.get("a").orElseThrow().split(" ", -1));
    assertEquals(handled.stream().distinct().count(), handled.size());
  }

  @Test
  @Tag("slow")
  void restoringBookmarksAndEffectsDuringATransactionReplaysEachChangeOnce() {
    String store = test.name + "-store";
    var consumer = test.consumer().storedIn(store);
    consumer.reset();
    var backup = Map.of(store, copyOf(store), test.effects.name(), copyOf(test.effects.name()));
    consumer.transact((tx, event) -> {
      if (event.key().equals("blocks")) {
        recordAndBlock(event);
      }
      tx.increment(test.effects, "count", 1);
    });
    source.put("a", "1");
    Await.until("the first change has committed", () -> test.effects.exists("count"));
    source.put("blocks", "1");
    awaitEvent();
    Await.result(test.raw.admin().replaceKeyspaces(backup));
    assertFalse(test.effects.exists("count"));
    release.complete(true);

    Await.untilPollingSlowly("the consumer has caught up", () -> consumer.lag().isZero());
    assertEquals(Optional.of("2"), test.effects.get("count"));
  }

  private io.capstan.v1.Keyspace copyOf(String keyspace) {
    String copy = keyspace + "-copy";
    test.client.keyspaces().ensure(KeyspaceSpec.strong(copy).hashTags());
    test.raw
        .keyspace(keyspace)
        .scan(ScanRange.all())
        .forEachRemaining(row -> test.raw.keyspace(copy).put(row.key(), row.value()));
    return Await.result(test.raw.keyspaceAsync(copy).described()).orElseThrow();
  }

  @Test
  @Tag("slow")
  void batchesAdaptToTheLimitsOfATransaction() {
    String large = "x".repeat(1 << 20);
    source.putAll(
        IntStream.range(0, 3000).boxed().collect(Collectors.toMap(i -> "k" + i, i -> "v")));
    IntStream.range(0, 5).forEach(i -> source.put("large", large));
    IntStream.range(0, 10).forEach(i -> source.put("expand", "" + i));
    test.consumer()
        .fromOldest()
        .transact((tx, event) -> {
          tx.increment(test.effects, "count", 1);
          String value = event.value().orElseThrow();
          if (event.key().equals("expand")) {
            tx.put(test.effects, value, large);
          } else {
            IntStream.range(0, value.equals("v") ? 5 : 1)
                .forEach(copy -> tx.put(test.effects, event.key() + "/" + copy, value));
          }
        });
    test.awaitCaughtUp();
    assertEquals(Optional.of("3015"), test.effects.get("count"));
    assertEquals(List.of(), test.failures);
    long commits =
        test.registry
            .get("capstan.client.requests")
            .tags("verb", "transact", "outcome", "OK")
            .timer()
            .count();
    assertTrue(commits < 300, commits + " commits");
  }

  @Test
  @Tag("slow")
  void aZombieCannotCommitAndRejoins() throws IOException {
    try (Proxy proxy = new Proxy(address)) {
      Capstan zombie = test.open(test.builder().channels(proxy));
      test.consumer(zombie)
          .transact(test.appending(zombie).andThen((tx, event) -> recordAndBlock(event)));
      source.put("a", "1");
      awaitEvent();
      proxy.drop();
      ConsumerHandle successor = test.consumer().transact(test.appending(test.client));
      source.put("a", "2");
      test.awaitCaughtUp();

      proxy.heal();
      release.complete(true);
      successor.close();
      source.put("a", "3");
      test.awaitCaughtUp();
      assertEquals(Optional.of("1 2 3 "), test.effects.get("a"));
    }
  }

  @Test
  @Tag("slow")
  void aCommitWithAnUnknownOutcomeIsNotRepeated() throws IOException {
    try (Proxy proxy = new Proxy(address)) {
      Capstan client = test.open(test.builder().channels(proxy));
      client.connect();
      client
          .consumer("worker", client.keyspace(test.name).within(Duration.ofSeconds(3)))
          .onFailure(test.failures::add)
          .transact(
              test.appending(client)
                  .andThen((tx, event) -> {
                    if (release.complete(true)) {
                      proxy.mute();
                    }
                  }));
      source.put("a", "1");
      Await.until(
          "the commit fails",
          () -> test.failures.stream().anyMatch(OutcomeUnknownException.class::isInstance));
      proxy.heal();
      source.put("a", "2");
      test.awaitCaughtUp();
      assertEquals(Optional.of("1 2 "), test.effects.get("a"));
    }
  }

  @Test
  @Tag("slow")
  void theRemovalOfARowThatADeadInstanceScannedIsDelivered() {
    source.put("a", "1");
    Capstan dying = test.open(test.builder());
    test.consumer(dying).fromScan().listen(this::recordAndBlock);
    awaitEvent();
    dying.close();
    source.delete("a");

    assertEquals(List.of("DELETE a"), drain(test.consumer()));
  }

  @Test
  @Tag("slow")
  void theRemovalOfARowThatADeadInstanceScannedHasItsPreviousValue() {
    test.client.keyspaces().ensure(test.spec().feedPrevious(true));
    source.put("a", "1");
    Capstan dying = test.open(test.builder());
    test.consumer(dying).fromScan().withPrevious().listen(this::recordAndBlock);
    awaitEvent();
    dying.close();
    source.delete("a");

    test.consumer()
        .withPrevious()
        .listen(event ->
            test.effects.put(
                event.key(), event.isPreviousKnown() ? event.previous().orElse("none") : "?"));
    test.awaitCaughtUp();
    assertEquals(Optional.of("1"), test.effects.get("a"));
  }

  @Test
  @Tag("slow")
  void afterAGapAnInstanceWaitsForAResetAndStopsAtADelete() {
    ConsumerHandle handle = test.consumer(test.client).listen(this::record);
    test.client.keyspaces().drop(test.name);
    test.client.keyspaces().ensure(test.spec());
    source.put("a", "1");
    Await.until("the gap is reported", () -> handle.failure().toString().contains("was restored"));
    assertEquals(
        Failure.REVISION_COMPACTED,
        assertThrows(RefusedException.class, () -> test.consumer().listen(this::record)).failure());

    test.consumer().fromScan().reset();
    awaitEvent();
    Await.until("the failure is cleared", () -> handle.failure().isEmpty());
    assertEquals("EXISTING a = 1", seen.get(0));

    assertTrue(test.consumer().delete());
    assertContains(
        Callers.failure(RefusedException.class, handle.ended().toCompletableFuture()), "deleted");
    assertFalse(test.consumer().delete());
  }

  @Test
  @Tag("slow")
  void aConsumerThatFellBehindIsRefusedEvenIfItStartedAtTheOldestChange() {
    source.put("a", "first");
    ConsumerHandle handle =
        test.consumer()
            .fromOldest()
            .listen(event -> {
              throw new IllegalStateException("broken");
            });
    Await.until("the handler fails", () -> handle.failure().isPresent());
    handle.close();
    Await.result(
        test.raw
            .admin()
            .alterKeyspace(
                AlterKeyspaceRequest.newBuilder()
                    .setName(test.name)
                    .setFeedRetentionMillis(1000)
                    .build()));
    Await.untilPollingSlowly(
        "the change is trimmed",
        () ->
            Callers.start(test.consumer()::lag)
                .handle((lag, failure) -> lag == null || lag.isZero())
                .join());

    assertContains(
        assertThrows(RefusedException.class, () -> test.consumer().listen(this::record)),
        "fell behind");
  }

  @Test
  @Tag("slow")
  void aLostBookmarkRowIsAGap() {
    test.consumer().listen(this::record);
    test.awaitOwners(1);
    test.client
        .keyspace(ConsumerStore.DEFAULT_KEYSPACE)
        .deletePrefix("{" + test.name + "/worker}share/");

    assertContains(
        assertThrows(RefusedException.class, test.consumer()::lag), "deleted or overwritten");
    test.consumer().reset();
    assertEquals(Duration.ZERO, test.consumer().lag());
  }
}
