package io.capstan.server.frontend.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.limits.Limits;
import io.capstan.server.frontend.rest.PollingInstance.Polled;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.GetClusterRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Named consumers over HTTP, against a running node with two shards. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ConsumerRoutesTest {
  private static final AtomicInteger NEXT = new AtomicInteger();

  private static TestNode node;
  private static ApiClient api;

  private final String source = "source" + NEXT.incrementAndGet();

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true", "--strong-shards=2");
    api = ApiClient.of(node);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @BeforeEach
  void createSource() {
    api.ensure(source, "{'mode':'strong','feed_millis':3600000}").expect(201);
  }

  @Test
  void aPollRepeatsItsChangesUntilTheyCommitWithTheHandlersWrites() {
    put("before");
    PollingInstance instance = started(1, "");
    put("a");
    Polled first = instance.next(10);
    assertEquals(List.of("a"), first.column("value"));
    assertEquals(first.json(), instance.poll(10).json());

    String refused = "{'op':'check','key':'a','if_exists':false}";
    api.transact(source, first.advance() + "," + refused).expect(412, "'index':1");
    api.transact(source, count() + "," + first.advance()).expect(200, ",{}]");
    api.transact(source, count() + "," + first.advance()).expect(412, "'index':1");
    assertEquals("1", counted());
    assertEquals("{\"active\":true,\"changes\":[]}", instance.poll(10).json().toString());
    api.get(row("writes/strong")).expect(200);
    api.get(row("writes/" + source)).expect(404);
  }

  @Test
  void onlyAPollThatAsksHasPreviousValues() {
    PollingInstance plain = started(1, "");
    var asking = new PollingInstance(api, source, 1, ",'previous':true");
    asking.send("").expect(422, "--feed-previous");
    api.ensure(source, "{'mode':'strong','feed_previous':true}").expect(200);
    put("a");
    plain.commit(plain.next(1)).expect(200);
    api.delete(source + "/keys/a").expect(200);

    assertEquals(List.of("a"), asking.next(1).column("previous"));
    assertFalse(plain.next(1).json().toString().contains("existed"));
  }

  @Test
  void aRetryAfterALostResponseSucceedsAndAppliesNothing() {
    PollingInstance instance = started(1, "");
    for (String key : List.of("without-writes-row", "with-writes-row")) {
      put(key);
      String steps = instance.next(1).advance() + "," + count();
      String result = api.transact(source, steps, "Idempotency-Key", key).expect(200).text();
      assertEquals(List.of(), instance.poll(1).keys());
      assertEquals(result, api.transact(source, steps, "Idempotency-Key", key).expect(200).text());
    }
    assertEquals("2", counted());
  }

  @Test
  void theConsoleListsAConsumersStateLagAndFailure() {
    PollingInstance instance = started(1, "");
    assertListed("'state':'running','lag_millis':0,'instances':1,'failures':\\[]");
    put("a");
    Polled polled = instance.next(1);
    instance.fail(polled, "no such customer").expect(200);
    assertListed(
        "'state':'failing','lag_millis':[1-9][^}]*'key_base64':'YQ==','error':'no such customer'");
    instance.commit(polled).expect(200);
    instance.leave().expect(200);
    assertListed("'state':'stopped','lag_millis':0,'instances':0,'failures':\\[]");
    api.delete("/v1/keyspaces/" + source + "?confirm=" + source).expect(200);
    assertListed("'state':'needs-reset','error':'the consumer may have missed changes");
  }

  private void assertListed(String fields) {
    String json = node.page("/api/consumers").body().replace('"', '\'');
    assertTrue(
        Pattern.compile("'keyspace':'" + source + "','name':'[^']+'," + fields)
            .matcher(json)
            .find(),
        json);
  }

  @Test
  void aChangeEndsTheWaitOfAPoll() {
    PollingInstance instance = new PollingInstance(api, source, 1, ",'instance_timeout':'1h'");
    assertTrue(instance.poll(1).active());
    String heartbeat = row("alive/" + instance.id());
    String before = api.get(heartbeat).header("ETag");
    var waiting = CompletableFuture.supplyAsync(() -> instance.send(",'wait':'15s'"));
    Await.until("the poll has arrived", () -> !api.get(heartbeat).header("ETag").equals(before));
    put("late");
    waiting.join().expect(200, "'key':'late'");
  }

  @Test
  void instancesDivideTheKeysOnlyBetweenBatchesAndTakeOverAfterALeave() {
    PollingInstance first = started(1, "");
    PollingInstance second = instance(2, "");
    put("held");
    Polled held = first.next(1);
    assertFalse(second.poll(1).active());
    assertTrue(first.poll(0).active());
    assertFalse(second.poll(1).active(), "a heartbeat must not release keys");
    first.commit(held).expect(200);

    assertTrue(first.poll(1).active());
    assertTrue(second.poll(1).active());
    List<String> keys = putMany("k", 20);
    List<String> handled = new ArrayList<>(second.take(1, 1, "key"));
    handled.addAll(first.take(1, 1, "key"));
    first.leave().expect(200);
    first.leave().expect(200);
    handled.addAll(second.take(18, 5, "key"));
    assertEquals(keys, sorted(handled));
  }

  @Test
  void anEvictedInstanceCannotCommitOrReportAFailure() {
    PollingInstance paused = started(1, "");
    put("a");
    Polled stale = paused.next(1);
    api.delete(row("alive/" + paused.id())).expect(200); // as its expiry would
    PollingInstance successor = instance(2, "");
    Polled fresh = successor.next(1);
    api.transact(source, stale.advance() + "," + count()).expect(412, "'index':0");
    paused.fail(stale, "late").expect(412);
    api.transact(source, fresh.advance() + "," + count()).expect(200);
    assertEquals("1", counted());
  }

  @Test
  void theOldestChangeGoesFirstWhateverItsShard() {
    PollingInstance instance = started(1, "");
    putMany("k", 20);
    List<Instant> times = instance.take(20, 1, "time").stream().map(Instant::parse).toList();
    assertEquals(times.stream().sorted().toList(), times);
  }

  @Test
  void aConsumerStartsAtTheOldestChangeOfItsPrefix() {
    putMany("other", 5);
    List<String> keys = putMany("own", 10);
    PollingInstance instance = instance(1, ",'from':'oldest','prefix':'own'");
    assertEquals(keys, sorted(instance.take(10, 3, "key")));
    assertEquals(List.of(), instance.poll(10).keys());
    PollingInstance other = instance(2, "");
    other.send("").expect(400, "another prefix");
    api.get(row("alive/" + other.id())).expect(404);
  }

  @Test
  void aScanDeliversLargeRowsAndThenChanges() {
    String large = "x".repeat(Limits.VALUE_BYTES_MAX);
    IntStream.range(0, 3).forEach(i -> api.put(source + "/keys/large" + i, large).expect(200));
    PollingInstance instance = instance(1, ",'from':'scan'");
    assertTrue(instance.take(3, 100, "value").stream().allMatch(large::equals));
    assertEquals(List.of(), instance.poll(10).keys());
    put("later");
    assertEquals(List.of("put"), instance.take(1, 10, "cause"));
  }

  @Test
  void aScanAtLeastOnceDeliversTheRemovalOfARowThatItHasNotCommitted() {
    List<String> keys = putMany("k", 6);
    PollingInstance instance = instance(1, ",'from':'scan','at_least_once':true");
    String handled = instance.next(1).keys().get(0);
    api.delete(source + "/keys/" + handled).expect(200);
    assertEquals(keys, sorted(instance.take(6, 2, "key")));
    assertEquals(List.of(), instance.poll(10).keys());
  }

  @Test
  void theRemovalsOfUnscannedRowsHavePreviousValuesInPagesOfBoundedSize() {
    api.ensure(source, "{'mode':'strong','feed_previous':true}").expect(200);
    String large = "x".repeat(Limits.VALUE_BYTES_MAX);
    int perPage = Limits.SCAN_BYTES_MAX / large.length();
    int rows = 2 * perPage + 1; // one of the two shards has more than a page
    IntStream.range(0, rows).forEach(i -> api.put(source + "/keys/k" + i, large).expect(200));
    PollingInstance instance = instance(1, ",'from':'scan','at_least_once':true,'previous':true");
    assertEquals(List.of("existing"), instance.next(1).column("cause"));
    IntStream.range(0, rows).forEach(i -> api.delete(source + "/keys/k" + i).expect(200));

    for (int left = rows; left > 0; ) {
      Polled page = instance.next(100);
      List<String> previous = page.column("previous");
      assertTrue(previous.stream().allMatch(large::equals));
      assertTrue(previous.size() <= perPage, previous.size() + " values in a page");
      instance.commit(page).expect(200);
      left -= previous.size();
    }
    assertEquals(List.of(), instance.poll(10).keys());
  }

  @Test
  void theNodeStoresProgressPastOtherKeys() {
    PollingInstance instance = started(1, ",'prefix':'own'");
    String share = row("share/" + instance.id());
    String before = api.get(share).expect(200).header("ETag");
    put("other");
    assertEquals(List.of(), instance.poll(1).keys());
    assertFalse(api.get(share).header("ETag").equals(before));
  }

  @Test
  void aGapIsReportedWithItsRemedy() {
    PollingInstance instance = started(1, "");
    var off = AlterKeyspaceRequest.newBuilder().setName(source).setFeedRetentionMillis(0);
    var unused = node.admin().alterKeyspace(off.build());
    instance.send("").expect(410, "REVISION_COMPACTED", "turned off", "kv consumer reset worker");
    api.delete(row("share/" + instance.id())).expect(200);
    instance.send("").expect(410, "deleted or overwritten");
  }

  @Test
  void badRequestsAreRefusedWithTheirReason() {
    PollingInstance instance = new PollingInstance(api, source, 1, "");
    instance.send(",'create':false").expect(404, "ROW_ABSENT");
    instance.send(",'create':false,'stored_in':'nowhere'").expect(404, "ROW_ABSENT");
    instance.send(",'limit':1001").expect(400, "limit");
    instance.send(",'from':'then'").expect(400, "now, oldest or scan");
    instance.send(",'instance_timeout':'1ms'").expect(400, "1s to 1h");
    instance.send(",'wait':2").expect(400, "must be a string");
    instance.send(",'stored_in':'" + source + "'").expect(400, "its own bookmarks");
    instance.send(",'stored_in':'eventual'").expect(422);
    api.send("POST " + source + "/consumers/a%7Db/poll", "{}").expect(400, "name");
    api.send("POST " + source + "/consumers/a/poll", "").expect(400, "JSON object");
    api.send("POST " + source + "/consumers/a/poll", "{\"instance\":\"me\"}").expect(400, "32");
    ApiClient.createWithHistory(node, "history", 10);
    for (String other : List.of("strong", "eventual", "history")) {
      new PollingInstance(api, other, 1, "").send("").expect(422, "feed");
    }
  }

  @Test
  void aDamagedOrMisusedPositionIsRefused() {
    PollingInstance instance = started(1, "");
    put("a");
    put("a");
    Polled both = instance.next(2);
    instance.fail(both, "which").expect(400, "limit 1");
    api.transact(source, both.advance() + "," + both.advance()).expect(400, "at most one");
    String text = both.position();
    int last = text.length() - 12;
    String changed =
        text.substring(0, last) + (text.charAt(last) == 'A' ? 'B' : 'A') + text.substring(last + 1);
    for (String damaged : List.of("", "?", text.substring(0, last), changed)) {
      api.transact(source, both.advance().replace(text, damaged)).expect(400, "exactly as a poll");
    }
    instance.commit(both).expect(200);
  }

  @Test
  @Tag("slow")
  void aPositionAndTheBookmarkSurviveASplit() {
    PollingInstance instance = started(1, "");
    List<String> keys = new ArrayList<>(putMany("before", 20));
    Polled polled = instance.next(3);
    var split =
        ChangeShardsRequest.newBuilder().setSplit(ChangeShardsRequest.Split.getDefaultInstance());
    var unused = node.admin().changeShards(split.build());
    keys.addAll(putMany("during", 20));
    var cluster = GetClusterRequest.newBuilder().setKnowsSplits(true).build();
    Await.until("the split ends", () -> node.admin().getCluster(cluster).getMigrationsCount() == 0);
    keys.addAll(putMany("later", 20));
    instance.commit(polled).expect(200);
    List<String> handled = new ArrayList<>(polled.keys());
    handled.addAll(instance.take(60 - handled.size(), 7, "key"));
    assertEquals(keys, sorted(handled));
    assertEquals(List.of(), instance.poll(10).keys());
  }

  private PollingInstance instance(int number, String options) {
    return new PollingInstance(api, source, number, ",'instance_timeout':'1h'" + options);
  }

  private PollingInstance started(int number, String options) {
    PollingInstance instance = instance(number, options);
    assertTrue(instance.poll(1).active());
    return instance;
  }

  private String row(String suffix) {
    return "capstan-consumers/keys/%7B" + source + "/worker%7D" + suffix;
  }

  private String count() {
    return "{'op':'increment','keyspace':'strong','key':'%s'}".formatted(source);
  }

  private String counted() {
    return api.get("strong/keys/" + source + "?level=strong").expect(200).text();
  }

  private void put(String key) {
    api.put(source + "/keys/" + key, key).expect(200);
  }

  private List<String> putMany(String prefix, int count) {
    List<String> keys = sorted(IntStream.range(0, count).mapToObj(i -> prefix + i).toList());
    keys.forEach(this::put);
    return keys;
  }

  private static List<String> sorted(List<String> keys) {
    return keys.stream().sorted().toList();
  }
}
