package io.capstan;

import static io.capstan.ConsumerFixture.assertContains;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.consumer.ConsumerStore;
import io.capstan.client.consumer.Rebinding;
import io.capstan.client.routing.ClusterView;
import io.capstan.consumer.ConsumerId;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.ShardLayout;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.RowRevision;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Instances of a consumer for which a restore has stored unhandled changes. */
@SharedNode
@Timeout(180)
class ConsumerBacklogTest {
  private final ConsumerFixture test;
  private final ConsumerId id;
  private final ConsumerStore store;
  private final Keyspace<String, byte[]> rows;
  private final Rebinding rebinding;

  ConsumerBacklogTest(TestNode node) {
    test = new ConsumerFixture(node.address);
    test.consumer().reset();
    id = new ConsumerId(test.name, "worker");
    store = new ConsumerStore(test.raw, ConsumerStore.DEFAULT_KEYSPACE);
    rows = test.client.keyspace(store.keyspace(), Codec.utf8(), Codec.bytes()).at(Level.STRONG);
    rebinding =
        new Rebinding(
            test.raw,
            cluster().keyspace(store.keyspace()).orElseThrow(),
            store.read(id).orElseThrow(),
            Runnable::run);
    rebinding.unbind();
  }

  @AfterEach
  void close() {
    test.close();
  }

  @Test
  void instancesHandleTheBacklogOnceAndBeforeTheFeed() {
    List<String> keys = IntStream.range(0, 8).mapToObj(i -> "k" + i).toList();
    for (int round = 0; round < 150; round++) {
      for (String key : keys) {
        add(key, String.valueOf(round));
      }
    }
    keys.forEach(key -> test.source.put(key, "restored"));
    bind();
    keys.forEach(key -> test.source.put(key, "new"));
    assertEquals(2, store.record(id).orElseThrow().getFormat(), "release 4 must refuse it");
    assertFalse(test.consumer().lag().isZero());

    try (ConsumerHandle unusedFirst = test.consumer().transact(test.appending(test.client));
        ConsumerHandle unusedSecond = test.consumer().transact(test.appending(test.client))) {
      test.awaitCaughtUp();
      Await.untilPollingSlowly(
          "the backlog is deleted", () -> store.record(id).orElseThrow().getFormat() == 1);
    }
    String expected =
        IntStream.range(0, 150).mapToObj(i -> i + " ").collect(Collectors.joining("", "", "new "));
    keys.forEach(key -> assertEquals(expected, test.effects.get(key).orElseThrow(), key));
    assertEquals(0, backlogRows().size());
    assertTrue(
        rows.get("{%s/worker}writes/%s".formatted(test.name, test.effects.name())).isPresent());
  }

  @Test
  @Tag("slow")
  void theBacklogsFirstChangeIsSkippedAndItsLastIsSetAside() {
    List.of("bad1", "2", "bad3").forEach(value -> add("a", value));
    bind();
    test.source.put("a", "4");
    var handler =
        test.appending(test.client)
            .andThen((tx, event) -> assertFalse(event.value().orElseThrow().startsWith("bad")));
    try (ConsumerHandle unused = test.consumer().transact(handler)) {
      Await.untilPollingSlowly("a failure is stored", () -> !test.state().failing().isEmpty());
    }
    assertTrue(store.failures(id).skip(test.state().failing().get(0).id()).isPresent());

    String dead = test.name + "-dead";
    try (ConsumerHandle unused = test.consumer().deadLetters(dead, 1).transact(handler)) {
      test.awaitCaughtUp();
    }
    assertEquals("2 4 ", test.effects.get("a").orElseThrow());
    assertEquals(
        List.of("bad3"),
        test.client.keyspace(dead).scan(test.name + "/worker/value/").map(Entry::value).toList());
  }

  @Test
  void theLargestValueSpansRows() {
    String large = "x".repeat(1 << 20);
    add("a", large);
    add("a", "small");
    bind();
    List<String> seen = new CopyOnWriteArrayList<>();
    try (ConsumerHandle unused =
        test.consumer().listen(each -> seen.add(each.value().orElseThrow()))) {
      test.awaitCaughtUp();
    }
    assertTrue(List.of(large, "small").equals(seen));
  }

  @Test
  void anUnfinishedOrIncompleteBacklogNeedsAReset() {
    add("a", "x".repeat(1 << 20));
    assertNeedsReset("was restored");
    bind();
    rows.delete(backlogRows().get(1));
    assertNeedsReset("were deleted");

    test.consumer().reset();
    assertTrue(test.consumer().lag().isZero());
    assertEquals(List.of(), backlogRows());
  }

  private void assertNeedsReset(String reason) {
    RefusedException refusal =
        assertThrows(RefusedException.class, () -> test.consumer().listen(event -> {}));
    assertEquals(Failure.REVISION_COMPACTED, refusal.failure());
    assertContains(refusal, reason);
  }

  private List<String> backlogRows() {
    return rows.scan("backlog/" + test.name + "/").map(Entry::key).toList();
  }

  private void add(String key, String value) {
    rebinding.add(
        io.capstan.v1.Change.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setAfter(RowRevision.newBuilder().setValue(ByteString.copyFromUtf8(value)))
            .setEvent(
                FeedEvent.newBuilder()
                    .setSlice(ShardLayout.sliceOf(false, key.getBytes(UTF_8)))
                    .setTimeMillis(1))
            .build());
  }

  private void bind() {
    ClusterView cluster = cluster();
    rebinding.bind(
        cluster.incarnation(),
        cluster.keyspace(test.name).orElseThrow().getIncarnation(),
        test.raw.keyspaceAsync(test.name).feed().now(KeyRanges.ALL).toCompletableFuture().join());
  }

  private ClusterView cluster() {
    return test.raw.admin().latestCluster().toCompletableFuture().join();
  }
}
