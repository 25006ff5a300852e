package io.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.GrpcErrors;
import io.capstan.protocol.SizeLimits;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.PutRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Keyspaces that are filled beyond their limits. Those of etcd and kv have tests of their own. */
@Tag("slow")
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class KeyspaceLimitsTest {
  private static final String VALUE = "v".repeat(1000);
  private static final Duration LONG = Duration.ofMinutes(10);

  private final HttpClient http = HttpClient.newHttpClient();
  private TestNode node;
  private Capstan client;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true", "--strong-shards=2", "--eventual-clock-skew-max=1h");
    client = Capstan.builder().seeds(node.address).deadline(Await.LONGEST).build();
  }

  @AfterAll
  void stop() {
    client.close();
    node.close();
  }

  @Test
  void aStrongKeyspaceFillsThroughEveryApiAndRecoversAfterDeletes() {
    client.keyspaces().ensure(KeyspaceSpec.strong("reports").maxBytes(15_000));
    var rows = client.keyspace("reports");
    var other = client.keyspace("strong");
    List<Consumer<String>> apis =
        List.of(
            key -> rows.put(key, VALUE),
            key -> rows.putIfAbsent(key, VALUE),
            key -> rows.getAndSet(key, VALUE),
            key -> rows.update(key, old -> Optional.of(VALUE)),
            key -> rows.increment(key, 1),
            key -> rows.batch().put(key, VALUE).put(key + "'", VALUE).commit(),
            key ->
                client.transact(tx -> {
                  tx.put(other, key, "");
                  tx.put(rows, key, VALUE);
                }));
    IntStream.range(0, apis.size()).forEach(i -> apis.get(i).accept("k" + i));
    assertEquals(Map.of(), rows.putAll(pack("packed")).failed());
    putOverGrpc("reports");
    assertEquals(200, send("PUT", "reports/keys/http", VALUE).statusCode());
    awaitFlag("reports", true);

    apis.forEach(api -> assertFull(() -> api.accept("refused")));
    assertEquals(10, rows.putAll(pack("refused")).failed().size());
    assertGrpcAndHttpAreRefused("reports");
    assertEquals(0, rows.scan("refused").count());
    assertFalse(other.exists("refused"));
    assertEquals(Map.of(), other.putAll(pack("other")).failed());

    assertEquals(Optional.of(VALUE), rows.getAndDelete("k0"));
    assertTrue(rows.deleteValue("k1", VALUE).applied());
    rows.batch().delete("k2").delete("k3").commit();
    assertEquals(10, rows.deletePrefix("packed"));
    awaitFlag("reports", false);
    apis.forEach(api -> api.accept("resumed" + apis.indexOf(api)));
  }

  @Test
  void anEventualKeyspaceFillsAndRecoversWhileItsTombstonesRemain() {
    client.keyspaces().ensure(KeyspaceSpec.eventual("clicks").maxBytes(11_000));
    var rows = client.keyspace("clicks");
    assertEquals(Map.of(), rows.putAll(pack("packed")).failed());
    putOverGrpc("clicks");
    awaitFlag("clicks", true);

    assertFull(() -> rows.put("refused", VALUE));
    assertEquals(10, rows.putAll(pack("refused")).failed().size());
    assertGrpcAndHttpAreRefused("clicks");
    assertEquals(0, rows.scan("refused").count());
    client.keyspace("eventual").put("other", VALUE);

    pack("packed").keySet().forEach(rows::delete);
    awaitFlag("clicks", false);
    rows.put("resumed", VALUE);
  }

  @Test
  void crdtsAcceptRemovalsRunningTotalsAndRepetitions() {
    client.keyspaces().ensure(KeyspaceSpec.eventual("carts").siblings());
    var carts = client.keyspace("carts");
    carts.sets().add("set", "a");
    carts.sets().add("set", "b");
    carts.counters().add("total", 1);
    carts.counters().add("once", 5, "first");
    fill("carts");

    assertFull(() -> carts.sets().add("set", "c"));
    assertFull(() -> carts.maps(Codec.utf8()).put("map", "field", VALUE));
    assertFull(() -> carts.counters().add("new", 1));
    assertFull(() -> carts.counters().add("once", 5, "second"));
    assertEquals(413, send("PUT", "carts/sets/set?element=c", "").statusCode());
    assertTrue(carts.sets().remove("set", "a"));
    carts.counters().add("total", 1);
    carts.counters().add("once", 5, "first");
    assertEquals(Set.of("b"), carts.sets().get("set"));
    assertEquals(2, carts.counters().get("total"));
    assertEquals(5, carts.counters().get("once"));
    carts.counters().delete("once");
    assertEquals(0, carts.counters().get("once"));
  }

  @Test
  void theRetryOfAnAppliedWriteGetsItsOutcome() {
    var specs =
        List.of(
            KeyspaceSpec.strong("keyed-strong"),
            KeyspaceSpec.eventual("keyed-eventual"),
            KeyspaceSpec.eventual("keyed-sets").siblings());
    client.keyspaces().ensure(specs);
    for (KeyspaceSpec spec : specs) {
      String path = spec.name() + (spec.name().endsWith("sets") ? "/sets/k?element=e" : "/keys/k");
      String body = spec.name().endsWith("sets") ? "" : VALUE;
      String[] keyed = newKey(path);
      var first = send("PUT", path, body, keyed);
      assertEquals(2, first.statusCode() / 100, first::body);
      fill(spec.name());

      assertEquals(first.body(), send("PUT", path, body, keyed).body());
      assertEquals(413, send("PUT", path, body, newKey(path)).statusCode());
    }
  }

  @Test
  void aLockIsRenewedAndReleased() {
    client.keyspaces().ensure(KeyspaceSpec.strong("locks"));
    var rows = client.keyspace("locks");
    FencedLock lock = rows.lock("billing", Duration.ofSeconds(20));
    try (Hold hold = lock.acquire()) {
      fill("locks");
      String alive = "locks/keys/-?key=%7Bbilling%7Dlock%2Fcapstan.alive&level=strong";
      var before = send("GET", alive, "").headers().firstValue("ETag").orElseThrow();
      Await.untilPollingSlowly(
          "the lock is renewed",
          () -> !before.equals(send("GET", alive, "").headers().firstValue("ETag").orElseThrow()));
      assertTrue(hold.isHeld());
      assertFull(() -> rows.lock("another", LONG).acquire());
    }
    assertEquals(0, rows.scan().count());
  }

  @Test
  void workersDrainAFullQueue() {
    client.keyspaces().ensure(KeyspaceSpec.strong("jobs").history(LONG).hashTags());
    var rows = client.keyspace("jobs");
    WorkQueue<String> queue = rows.queue("mail");
    queue.add(VALUE);
    queue.add(VALUE);
    alter("jobs", 1500);
    awaitFlag("jobs", true);

    assertFull(() -> queue.add(VALUE));
    assertFull(() -> rows.put("k", VALUE));
    assertTrue(queue.take(LONG, Duration.ZERO).orElseThrow().done());
    assertTrue(queue.take(LONG, Duration.ZERO).orElseThrow().done());
    awaitFlag("jobs", false);
    queue.add(VALUE);
  }

  @Test
  void aConsumerWaitsForAFullKeyspaceInsteadOfSettingChangesAside() {
    try (ConsumerFixture test = new ConsumerFixture(node.address)) {
      test.effects.put("old", VALUE);
      fill(test.effects.name());
      test.source.put("a", "1");
      test.consumer().fromOldest().deadLetters("dead", 1).transact(test.appending(test.client));
      Await.until("the commit has failed twice", () -> test.failures.size() > 1);

      alter(test.effects.name(), 0);
      test.awaitCaughtUp();
      assertEquals(Optional.of("1 "), test.effects.get("a"));
    }
  }

  @Test
  void raisingTheLimitResumesWritesAtOnceAndEnsureAcceptsIt() {
    KeyspaceSpec spec = KeyspaceSpec.strong("raised").maxBytes(500);
    client.keyspaces().ensure(spec);
    var rows = client.keyspace("raised");
    rows.put("a", VALUE);
    awaitFlag("raised", true);

    client.keyspaces().alter(spec.maxBytes(1 << 20));
    client.keyspaces().ensure(spec);
    rows.put("b", VALUE);
    assertTrue(send("GET", "raised", "").body().contains("\"max_bytes\":1048576,\"max_rate\":0"));
  }

  @Test
  void aRateIsSetOverHttpAndRemovedLive() {
    assertEquals(201, send("PUT", "rated", "{\"mode\":\"strong\",\"max_rate\":1}").statusCode());
    Await.until(
        "a read is refused",
        () -> send("GET", "rated/keys/k", "").body().contains("1 requests per second per node"));

    client.keyspaces().alter(KeyspaceSpec.strong("rated").maxRate(0));
    IntStream.range(0, 20)
        .forEach(i -> assertEquals(404, send("GET", "rated/keys/k", "").statusCode()));
  }

  private void assertGrpcAndHttpAreRefused(String keyspace) {
    var status = assertThrows(StatusRuntimeException.class, () -> putOverGrpc(keyspace));
    assertTrue(SizeLimits.isRefusal(GrpcErrors.fromStatus(status)), status::toString);
    var response = send("PUT", keyspace + "/keys/refused", VALUE);
    assertEquals(413, response.statusCode());
    assertTrue(response.body().contains("alter " + keyspace + " --max-bytes"), response::body);
  }

  private static void assertFull(Executable write) {
    RefusedException refusal = assertThrows(RefusedException.class, write);
    assertEquals(Failure.LIMIT_EXCEEDED, refusal.failure());
    assertTrue(refusal.getMessage().contains("is over its size limit of"), refusal::getMessage);
  }

  private static Map<String, String> pack(String prefix) {
    return IntStream.range(0, 10).boxed().collect(Collectors.toMap(i -> prefix + i, i -> VALUE));
  }

  /** Returns the headers of a keyed write, which in a set needs the context of a read. */
  private String[] newKey(String path) {
    return send("GET", path, "")
        .headers()
        .firstValue("Capstan-Context")
        .map(context -> new String[] {"Idempotency-Key", uuid(), "Capstan-Context", context})
        .orElseGet(() -> new String[] {"Idempotency-Key", uuid()});
  }

  /** Returns a version 7 UUID that is later than all earlier ones of another millisecond. */
  private static String uuid() {
    return new UUID(InstantSource.system().millis() << 16 | 0x7000, Long.MIN_VALUE).toString();
  }

  /** Lowers a keyspace's limit below its size, and waits until it refuses writes. */
  private void fill(String keyspace) {
    alter(keyspace, 1);
    awaitFlag(keyspace, true);
  }

  private void alter(String keyspace, long maxBytes) {
    node.admin()
        .alterKeyspace(
            AlterKeyspaceRequest.newBuilder().setName(keyspace).setMaxBytes(maxBytes).build());
  }

  private void awaitFlag(String keyspace, boolean over) {
    var request = GetClusterRequest.newBuilder().setKnowsSplits(true).build();
    Await.untilPollingSlowly(
        "over_limit of " + keyspace + " is " + over,
        () ->
            node.admin().getCluster(request).getKeyspacesList().stream()
                .anyMatch(each -> each.getName().equals(keyspace) && each.getOverLimit() == over));
  }

  private void putOverGrpc(String keyspace) {
    PutRequest.Builder put = PutRequest.newBuilder();
    put.getHeaderBuilder().setKeyspace(keyspace);
    put.getPutBuilder()
        .setKey(ByteString.copyFromUtf8("grpc"))
        .setValue(ByteString.copyFrom(VALUE, UTF_8));
    node.data().put(put.build());
  }

  private HttpResponse<String> send(String method, String path, String body, String... headers) {
    var request =
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + node.adminPort + "/v1/keyspaces/" + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    return Await.result(
        http.sendAsync(
            (headers.length == 0 ? request : request.headers(headers)).build(),
            HttpResponse.BodyHandlers.ofString()));
  }
}
