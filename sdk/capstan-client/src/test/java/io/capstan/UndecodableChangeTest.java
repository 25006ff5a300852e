package io.capstan;

import static io.capstan.ConsumerFixture.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Handlers and loops that receive a key or value that their codecs cannot decode. */
@SharedNode
@Timeout(180)
class UndecodableChangeTest {
  private final ConsumerFixture test;
  private final Keyspace<Long, Long> numbers;
  private final List<String> seen = new CopyOnWriteArrayList<>();

  UndecodableChangeTest(TestNode node) {
    test = new ConsumerFixture(node.address);
    numbers = test.client.keyspace(test.name, Codec.number(), Codec.number());
  }

  @AfterEach
  void close() {
    test.close();
  }

  private static String describe(ChangeEvent<Long, Long> event) {
    try {
      return event.value().orElseThrow() + " ";
    } catch (CodecException e) {
      return event.cause() + ":" + event.key() + " ";
    }
  }

  private void writeABadValueBetweenGoodOnes() {
    List.of("1", "two", "3").forEach(value -> test.source.put("7", value));
  }

  @Test
  void aConsumersHandlerCatchesABadValueWithinABatch() {
    writeABadValueBetweenGoodOnes();
    test.client
        .consumer("worker", numbers)
        .fromOldest()
        .onFailure(test.failures::add)
        .transact((tx, event) ->
            tx.put(test.effects, "a", tx.get(test.effects, "a").orElse("") + describe(event)));
    Await.untilPollingSlowly(
        "the changes are handled",
        () -> !test.failures.isEmpty() || test.consumer().lag().isZero());
    assertEquals(Optional.of("1 PUT:7 3 "), test.effects.get("a"));
  }

  @Test
  void aWatchsHandlerCatchesABadValue() {
    WatchHandle handle = numbers.watch().listenEvents(event -> seen.add(describe(event)));
    writeABadValueBetweenGoodOnes();
    Await.until("the changes arrive", () -> seen.size() == 3 || handle.failure().isPresent());
    assertEquals("1 PUT:7 3 ", String.join("", seen));
  }

  @Test
  void aCursorPassesABadChangeOnlyAsAnEvent() {
    try (var cursor = numbers.watch().open()) {
      test.source.put("seven", "7");
      assertThrows(CodecException.class, () -> cursor.poll(Await.LONGEST));
      assertThrows(CodecException.class, () -> cursor.iterator().next());

      ChangeEvent<Long, Long> event = cursor.pollEvent(Await.LONGEST).orElseThrow();
      assertContains(assertThrows(CodecException.class, event::key), "seven");
      assertEquals(Optional.of(7L), event.value());
      assertEquals("PUT seven (undecodable) = 7", event.toString());

      numbers.put(8L, 8L);
      assertEquals(8L, cursor.poll(Await.LONGEST).orElseThrow().key());
    }
  }
}
