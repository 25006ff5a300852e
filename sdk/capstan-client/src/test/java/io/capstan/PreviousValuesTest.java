package io.capstan;

import static io.capstan.ConsumerFixture.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.limits.Limits;
import io.capstan.server.testing.TestNode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The previous values of changes, in watches and named consumers. */
@SharedNode
@Timeout(180)
class PreviousValuesTest {
  private static final String LARGE = "x".repeat(Limits.VALUE_BYTES_MAX);

  private final ConsumerFixture test;
  private final Keyspace<String, String> source;

  PreviousValuesTest(TestNode node) {
    test = new ConsumerFixture(node.address);
    source = test.source;
  }

  @AfterEach
  void close() {
    test.close();
  }

  private void record() {
    test.client.keyspaces().ensure(test.spec().feedPrevious(true));
  }

  private static ChangeEvent<String, String> next(WatchCursor<String, String> cursor) {
    return cursor.pollEvent(Duration.ofSeconds(60)).orElseThrow();
  }

  private static List<String> previous(WatchCursor<String, String> cursor, int count) {
    return Stream.generate(() -> next(cursor))
        .limit(count)
        .map(event -> event.isPreviousKnown() ? event.previous().orElse("none") : "unknown")
        .toList();
  }

  @Test
  void aWatchTellsNoRowFromAnUnknownOne() {
    source.put("a", "1");
    assertContains(
        assertThrows(RefusedException.class, () -> source.watch().withPrevious().open()),
        "--feed-previous");
    record();
    try (var asking = source.watch("a").withPrevious().fromOldest().open();
        var other = source.watch("a").open()) {
      test.client.keyspaces().ensure(test.spec().feedPrevious(false));
      source.put("a", "2");
      source.delete("a");
      source.put("a", "3", Duration.ofMillis(1));
      assertThrows(IllegalStateException.class, next(asking)::previous);
      assertEquals(List.of("1", "2", "none", "3"), previous(asking, 4));
      assertFalse(next(other).isPreviousKnown());

      test.client.keyspaces().alter(test.spec().feedPrevious(false));
      source.put("a", "4");
      assertEquals(List.of("unknown"), previous(asking, 1));
    }
  }

  @Test
  void historyHasPreviousValuesWithoutAnOption() {
    test.client.keyspaces().ensure(KeyspaceSpec.strong(test.name + "-history").fullHistory());
    Keyspace<String, String> rows = test.client.keyspace(test.name + "-history");
    rows.put("a", "1");
    try (var cursor = rows.watch("a").fromScan().withPrevious().open()) {
      rows.delete("a");
      rows.put("a", "2");
      assertEquals(List.of("unknown", "1", "none"), previous(cursor, 3));
    }
  }

  @Test
  void concurrentPutsOverLargeRowsSucceedWhereOneTransactionIsRefused() {
    String name = test.name + "-tagged";
    KeyspaceSpec spec = KeyspaceSpec.strong(name).hashTags();
    test.client.keyspaces().ensure(spec);
    Keyspace<String, String> rows = test.client.keyspace(name);
    List<String> keys = IntStream.range(0, 24).mapToObj(i -> "{a}" + i).toList();
    keys.forEach(key -> rows.put(key, LARGE));
    test.client.keyspaces().ensure(spec.feed(Duration.ofHours(1)).feedPrevious(true));

    try (var cursor = rows.watch().withPrevious().open()) {
      assertContains(
          assertThrows(
              RefusedException.class,
              () -> test.client.transact(tx -> keys.forEach(key -> tx.put(rows, key, "!")))),
          "PREVIOUS_BYTES_MAX");
      keys.stream()
          .map(key -> rows.async().put(key, "!").toCompletableFuture())
          .toList()
          .forEach(put -> put.join());
      keys.forEach(key -> assertEquals(Optional.of(LARGE), next(cursor).previous()));
    }
  }

  @Test
  void aConsumerMaintainsALookUpAcrossShards() {
    assertThrows(RefusedException.class, () -> test.consumer().withPrevious().listen(event -> {}));
    record();
    test.consumer()
        .withPrevious()
        .transact((tx, event) -> {
          event.previous().ifPresent(old -> tx.delete(test.effects, old + "/" + event.key()));
          event.value().ifPresent(now -> tx.put(test.effects, now + "/" + event.key(), ""));
        });
    for (String owner : List.of("ann", "bob")) {
      test.client.transact(tx -> IntStream.range(0, 8).forEach(i -> tx.put(source, "" + i, owner)));
    }
    IntStream.range(2, 8).forEach(i -> source.delete("" + i));
    test.awaitCaughtUp();

    assertEquals(Map.of("bob/0", "", "bob/1", ""), all(test.effects));
    assertEquals(List.of(), test.failures);
  }

  @Test
  void aDeadLetterHasBothLargeValues() {
    record();
    source.put("a", LARGE);
    test.consumer()
        .withPrevious()
        .deadLetters(test.effects.name(), 1)
        .listen(event -> {
          throw new IllegalStateException("no");
        });
    source.put("a", LARGE.replace('x', 'y'));
    test.awaitCaughtUp();

    Map<String, String> letter = new HashMap<>();
    all(test.effects).forEach((key, value) -> letter.put(key.split("/", -1)[2], value));
    assertContains(letter.get("change"), "\"existed\":true");
    assertEquals(LARGE, letter.get("previous"));
    assertEquals(LARGE.replace('x', 'y'), letter.get("value"));
  }

  private static Map<String, String> all(Keyspace<String, String> rows) {
    Map<String, String> all = new HashMap<>();
    rows.scan().forEach(row -> all.put(row.key(), row.value()));
    return all;
  }
}
