package io.capstan;

import static io.capstan.ConsumerFixture.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.consumer.FailedChange;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The failures that consumers record, and an operator who skips their changes. */
@SharedNode
@Timeout(180)
class SkippedChangeTest {
  private final ConsumerFixture test;
  private final Keyspace<String, String> source;
  private final List<String> seen = new CopyOnWriteArrayList<>();
  private volatile boolean fixed;

  SkippedChangeTest(TestNode node) {
    test = new ConsumerFixture(node.address);
    source = test.source;
  }

  @AfterEach
  void close() {
    test.close();
  }

  private void check(ChangeEvent<String, String> event) {
    if (event.value().orElse("").startsWith("bad") && !fixed) {
      throw new IllegalStateException("cannot handle " + event.value().orElseThrow());
    }
  }

  private ConsumerHandle transact(NamedConsumer<String, String> consumer) {
    return consumer
        .instanceTimeout(Duration.ofSeconds(4))
        .transact(test.appending(test.client).andThen((tx, event) -> check(event)));
  }

  private ConsumerHandle listen(NamedConsumer<String, String> consumer) {
    return consumer.listen(event -> {
      check(event);
      seen.add(event.key());
    });
  }

  private FailedChange awaitFailure() {
    Await.untilPollingSlowly("a failure is stored", () -> !test.state().failing().isEmpty());
    return test.state().failing().get(0);
  }

  private boolean skip(FailedChange failed) {
    return test.store().failures(test.id()).skip(failed.id()).isPresent();
  }

  private static void stop(ConsumerHandle handle) {
    handle.close();
    Await.result(handle.ended());
  }

  @Test
  void aRepeatedSkipLeavesTheNextFailingChangeOfABatch() {
    Stream.of("1", "bad2", "bad3", "4").forEach(value -> source.put("a", value));
    transact(test.consumer().fromOldest());
    FailedChange first = awaitFailure();
    assertEquals("a", first.key().toStringUtf8());
    assertEquals("java.lang.IllegalStateException: cannot handle bad2", first.error());
    assertTrue(skip(first));
    assertContains(awaitFailure().error(), "bad3");
    assertFalse(skip(first));

    fixed = true;
    test.awaitCaughtUp();
    assertEquals(Optional.of("1 bad3 4 "), test.effects.get("a"));
    assertEquals(List.of(), test.state().failing());
    Await.untilPollingSlowly("the row is removed", () -> test.state().recorded().isEmpty());
  }

  @Test
  @Tag("slow")
  void severalInstancesLoseOnlyTheSkippedChangesOfATransaction() {
    IntStream.range(0, 3).forEach(i -> transact(test.consumer()));
    test.awaitOwners(3);
    test.client.transact(tx ->
        IntStream.range(0, 400).forEach(i -> tx.put(source, "k" + i, i % 50 == 0 ? "bad" : "v")));
    for (int i = 0; i < 8; i++) {
      assertTrue(skip(awaitFailure()));
    }
    test.awaitCaughtUp();
    assertEquals(
        IntStream.range(0, 400)
            .filter(i -> i % 50 != 0)
            .boxed()
            .collect(Collectors.toMap(i -> "k" + i, i -> "v ")),
        effects());
  }

  @Test
  @Tag("slow")
  void aStoppedConsumerSkipsOneScannedRowAndStillGetsItsLaterChange() {
    Map<String, String> rows =
        IntStream.range(0, 600).boxed().collect(Collectors.toMap(i -> "k" + i, i -> "v"));
    source.putAll(rows);
    source.put("k300", "bad");
    ConsumerHandle handle = listen(test.consumer().fromScan());
    FailedChange failed = awaitFailure();
    stop(handle);
    source.put("k300", "corrected");
    assertTrue(skip(failed));

    listen(test.consumer());
    test.awaitCaughtUp();
    assertEquals(rows.keySet(), Set.copyOf(seen));
    assertEquals(rows.size(), seen.size());
  }

  @Test
  @Tag("slow")
  void aStoppedConsumerSkipsOneChange() {
    Stream.of("1", "bad", "3").forEach(value -> source.put("a", value));
    ConsumerHandle handle = listen(test.consumer().fromOldest());
    FailedChange failed = awaitFailure();
    stop(handle);
    assertTrue(skip(failed));
    assertFalse(skip(failed));

    listen(test.consumer());
    test.awaitCaughtUp();
    assertEquals(List.of("a", "a"), seen);
  }

  @Test
  @Tag("slow")
  void aFailureThatSurvivesAResetByRelease4CannotSkipTheChangesBeforeIt() {
    Stream.of("1", "bad").forEach(value -> source.put("a", value));
    ConsumerHandle handle = listen(test.consumer().fromOldest());
    FailedChange failed = awaitFailure();
    stop(handle);
    var rows = test.client.keyspace(test.store().keyspace(), Codec.utf8(), Codec.bytes());
    String key =
        "{%s/worker}failure/%d"
            .formatted(test.name, failed.stored().getChange().getEvent().getSlice());
    byte[] row = rows.get(key).orElseThrow();
    test.consumer().fromOldest().reset();
    assertFalse(rows.exists(key));
    rows.put(key, row);

    assertEquals(List.of(), test.state().failing());
    assertFalse(skip(failed));
  }

  @Test
  @Tag("slow")
  void aFailureWithoutAChangeIsStoredUntilTheInstanceRecovers() {
    listen(test.consumer(test.client));
    test.client.keyspaces().drop(test.name);
    test.client.keyspaces().ensure(test.spec());
    Await.untilPollingSlowly(
        "the error is stored", () -> test.state().errors().toString().contains("was restored"));
    test.consumer().reset();
    Await.untilPollingSlowly("the error is removed", () -> test.state().errors().isEmpty());
  }

  private Map<String, String> effects() {
    return test.effects.range("k").entries().collect(Collectors.toMap(Entry::key, Entry::value));
  }
}
