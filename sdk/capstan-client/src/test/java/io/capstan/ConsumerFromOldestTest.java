package io.capstan;

import static io.capstan.ConsumerFixture.assertContains;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.client.consumer.ConsumerStore;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.ConsumerState;
import io.capstan.ring.SliceRanges;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.ConsumerRecord;
import io.capstan.watch.FeedBookmarks;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Consumers that start at the oldest change of a feed that is trimmed before they read it. */
@SharedNode
@Timeout(180)
class ConsumerFromOldestTest {
  private static final String LARGE = "x".repeat(3000);

  private final ConsumerFixture test;
  private final Keyspace<String, String> source;
  private final NamedConsumer<String, String> consumer;
  private final List<String> seen = new CopyOnWriteArrayList<>();

  ConsumerFromOldestTest(TestNode node) {
    test = new ConsumerFixture(node.address);
    String name = test.name + "-small";
    test.client
        .keyspaces()
        .ensure(KeyspaceSpec.strong(name).feed(Duration.ofHours(1)).feedBytes(4096));
    source = test.client.keyspace(name);
    consumer = test.client.consumer("worker", source).fromOldest();
    consumer.reset();
  }

  @AfterEach
  void close() {
    test.close();
  }

  @Test
  void aStoppedConsumerThatFallsBehindIsRefused() {
    overflow();
    assertRefused();
  }

  @Test
  void aFloatingPositionOfRelease4IsRefusedOnceALaterChangeIsTrimmed() {
    storeFloatingPosition(state().record().getStartedMillis());
    overflow();
    assertRefused();
  }

  @Test
  @Tag("slow")
  void aFloatingPositionOfRelease4StartsAtTheOldestChangeIfOnlyEarlierOnesWereTrimmed() {
    overflow();
    storeFloatingPosition(state().record().getStartedMillis() + Duration.ofHours(1).toMillis());
    consumer.listen(event -> seen.add(event.value().orElseThrow().substring(0, 1)));
    Await.untilPollingSlowly("the consumer has caught up", () -> consumer.lag().isZero());
    assertEquals(List.of("2"), seen);
  }

  @Test
  @Tag("slow")
  void aFailingInstanceFixesTheFloatingPositionsOfAllShards() {
    storeFloatingPosition(state().record().getStartedMillis());
    for (int i = 0; i < 32; i++) {
      source.put("k" + i, "v");
    }
    ConsumerHandle handle =
        consumer.listen(event -> {
          throw new IllegalStateException("broken");
        });
    Await.until("the handler fails", () -> handle.failure().isPresent());
    assertEquals(
        List.of(),
        state().bookmark().getCursorsList().stream()
            .filter(cursor -> cursor.getPosition() == 0)
            .toList());
  }

  private void overflow() {
    source.put("a", 1 + LARGE);
    source.put("a", 2 + LARGE);
  }

  private void assertRefused() {
    assertContains(assertThrows(RefusedException.class, consumer::lag), "fell behind");
    assertContains(
        assertThrows(RefusedException.class, () -> consumer.listen(event -> {})), "fell behind");
  }

  private ConsumerState state() {
    return new ConsumerStore(test.raw, ConsumerStore.DEFAULT_KEYSPACE)
        .read(new ConsumerId(source.name(), "worker"))
        .orElseThrow();
  }

  /** Stores the record as release 4 does for a reset to the oldest change. */
  private void storeFloatingPosition(long startedMillis) {
    ConsumerRecord.Builder record = state().record().toBuilder().setStartedMillis(startedMillis);
    record.setUnassigned(FeedBookmarks.oldest(record.getUnassigned().getId(), SliceRanges.ALL));
    test.raw
        .keyspace(ConsumerStore.DEFAULT_KEYSPACE)
        .put(("{" + source.name() + "/worker}").getBytes(UTF_8), record.build().toByteArray());
  }
}
