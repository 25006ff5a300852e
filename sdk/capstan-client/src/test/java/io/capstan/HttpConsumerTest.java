package io.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.consumer.Rebinding;
import io.capstan.client.routing.ClusterView;
import io.capstan.consumer.FailedChange;
import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.ShardLayout;
import io.capstan.server.frontend.rest.ApiClient;
import io.capstan.server.frontend.rest.PollingInstance;
import io.capstan.server.frontend.rest.PollingInstance.Polled;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.session.SessionToken;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.RowRevision;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An instance that uses the HTTP API, beside the Java client's instances, tools and restores. */
@Timeout(180)
class HttpConsumerTest {
  private static TestNode node;
  private static ApiClient api;

  private ConsumerFixture test;
  private PollingInstance http;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true", "--strong-shards=2");
    api = new ApiClient(HttpClient.newHttpClient(), "http://127.0.0.1:" + node.adminPort);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @BeforeEach
  void open() {
    test = new ConsumerFixture(node.address);
    http = new PollingInstance(api, test.name, 1, ",'instance_timeout':'1h','create':false");
  }

  @AfterEach
  void close() {
    test.close();
  }

  @Test
  void instancesOfBothKindsShareTheKeysAndTakeOverFromEachOther() {
    List<String> handled = new CopyOnWriteArrayList<>();
    List<String> keys = new ArrayList<>();
    try (ConsumerHandle unused = test.consumer().listen(event -> handled.add(event.key()))) {
      test.awaitOwners(1);
      Await.untilPollingSlowly("the HTTP instance has keys", () -> http.poll(1).active());
      test.awaitOwners(2);
      keys.addAll(put("a"));
      handled.addAll(http.take(1, 1, "key"));
      Await.until("the Java instance handles a change", () -> handled.size() > 1);
      http.leave().expect(200);
      Await.until("the Java instance handles the rest", () -> handled.size() >= keys.size());
    }
    keys.addAll(put("b"));
    handled.addAll(http.take(20, 100, "key"));
    assertEquals(keys.stream().sorted().toList(), handled.stream().sorted().toList());
    assertTrue(test.consumer().lag().isZero());
  }

  @Test
  void aFailureIsListedUntilItsChangeIsSkippedOrHandled() {
    test.consumer().reset();
    List.of("bad", "flaky", "good").forEach(value -> test.source.put("a", value));
    Polled bad = http.next(1);
    http.fail(bad, "no address").expect(200);
    FailedChange listed = test.state().failing().get(0);
    assertEquals("a: no address", listed.key().toStringUtf8() + ": " + listed.error());
    assertTrue(test.store().failures(test.id()).skip(listed.id()).isPresent());
    http.commit(bad).expect(412);

    Polled flaky = http.next(1);
    assertEquals(List.of("flaky"), flaky.column("value"));
    http.fail(flaky, "timeout").expect(200);
    http.commit(flaky).expect(200);
    assertEquals(List.of("good"), http.take(1, 1, "value"));
    assertEquals(List.of(), test.state().recorded());
  }

  @Test
  void aResetRepositionsAnInstanceAndADeleteStopsIt() {
    test.source.put("a", "1");
    test.consumer().fromOldest().reset();
    Polled before = http.next(1);
    test.consumer().fromScan().reset();
    Polled after = http.next(1);
    assertEquals(List.of("existing"), after.column("cause"));
    http.commit(before).expect(412);

    assertTrue(test.consumer().delete());
    http.commit(after).expect(412);
    http.send("").expect(404, "ROW_ABSENT", "was deleted");
    http.leave().expect(200);
    assertFalse(test.store().record(test.id()).isPresent());
  }

  @Test
  void aRestoresBacklogIsHandledBeforeTheFeedAndThenDeleted() {
    test.consumer().reset();
    test.source.put("a", "lost");
    Polled beforeRestore = http.next(1);
    ClusterView cluster = test.raw.admin().latestCluster().toCompletableFuture().join();
    Rebinding rebinding =
        new Rebinding(
            test.raw,
            cluster.keyspace(test.store().keyspace()).orElseThrow(),
            test.state(),
            Runnable::run);
    rebinding.unbind();
    http.send("").expect(410, "restored");

    List<String> values = new ArrayList<>(List.of("1", "x".repeat(Limits.VALUE_BYTES_MAX)));
    IntStream.range(0, 1_100).forEach(i -> values.add("v" + i));
    values.forEach(value -> rebinding.add(change("a", value)));
    rebinding.bind(
        cluster.incarnation(),
        cluster.keyspace(test.name).orElseThrow().getIncarnation(),
        test.raw.keyspaceAsync(test.name).feed().now(KeyRanges.ALL).toCompletableFuture().join());
    test.source.put("a", "new");
    values.add("new");
    for (int i = 0; i < 8; i++) { // in both shards, of which only one stores the backlog
      SessionToken write = session(api.put(test.name + "/keys/a" + i, "new"));
      SessionToken polled = session(http.send(",'limit':1"));
      assertEquals(polled, polled.merge(write), "a poll of the backlog covers the source");
      values.add("new");
    }

    assertEquals(List.of("1"), http.next(1).column("value"));
    http.commit(beforeRestore).expect(412);
    assertTrue(values.equals(http.take(values.size(), 300, "value")));
    assertEquals(List.of(), http.poll(1).keys());
    assertEquals(1, test.state().record().getFormat());
    api.get(test.store().keyspace() + "/keys?level=strong&prefix=backlog/")
        .expect(200, "'rows':[]");
  }

  private static SessionToken session(ApiClient.Reply reply) {
    return SessionToken.parse(
        Base64.getUrlDecoder().decode(reply.expect(200).header("Capstan-Session")));
  }

  private List<String> put(String prefix) {
    List<String> keys = IntStream.range(0, 20).mapToObj(i -> prefix + i).toList();
    keys.forEach(key -> test.source.put(key, ""));
    return keys;
  }

  private static io.capstan.v1.Change change(String key, String value) {
    return io.capstan.v1.Change.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setAfter(RowRevision.newBuilder().setValue(ByteString.copyFromUtf8(value)))
        .setEvent(
            FeedEvent.newBuilder()
                .setCause(FeedEvent.Cause.CAUSE_PUT)
                .setSlice(ShardLayout.sliceOf(false, key.getBytes(UTF_8)))
                .setTimeMillis(1))
        .build();
  }
}
