package io.capstan.server.frontend.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.server.frontend.rest.ApiClient.Reply;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.session.SessionToken;
import io.capstan.v1.ListSnapshotsRequest;
import io.capstan.v1.ScanKeyspaceRequest;
import io.capstan.v1.TransactRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Scans and batches, against a running node with several shards. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BulkRoutesTest {
  private static TestNode node;
  private static ApiClient api;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true", "--strong-shards=3");
    api = ApiClient.of(node);
    ApiClient.createWithHistory(node, "tagged", 1000);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"strong", "eventual"})
  void scansAndGetsSpanShards(String keyspace) {
    List<String> keys = new ArrayList<>(IntStream.range(10, 30).mapToObj(i -> "p/" + i).toList());
    keys.forEach(key -> api.put(keyspace + "/keys/" + key + "?ttl=1h", key).expect(200));
    api.put(keyspace + "/keys/q", "outside").expect(200);

    assertEquals(keys, scan(keyspace + "/keys?prefix=p/&limit=7"));
    assertEquals(keys.subList(2, 9), scan(keyspace + "/keys?start=p/12&end=p/19&limit=3"));
    Collections.reverse(keys);
    assertEquals(keys, scan(keyspace + "/keys?prefix=p/&limit=7&reverse&keys_only=true"));
    Reply rows = api.batch(keyspace, batch("gets", keys.stream(), "{'key':'%s'}")).expect(200);
    assertEquals(keys, ApiClient.column(rows.json(), "rows", "value"));

    String cursor =
        api.get(keyspace + "/keys?prefix=p/&limit=1").json().get("cursor").getAsString();
    api.get(keyspace + "/keys?cursor=" + cursor).expect(400, "same prefix");
  }

  @Test
  void aCursorCarriesItsSnapshotAndTheLastPageCanBeRetried() {
    putAll("s/", 6, "old");
    String path = "strong/keys?prefix=s/&limit=4&reverse";
    String cursor = api.get(path + "&snapshot=5m").expect(200).json().get("cursor").getAsString();
    putAll("s/", 6, "new");

    api.get(path + "&cursor=" + cursor.split("\\.", 2)[0]).expect(400, "not from this scan");
    Reply last = api.get(path + "&snapshot=5m&cursor=" + cursor).expect(200);
    assertEquals(List.of("old", "old"), ApiClient.column(last.json(), "rows", "value"));
    assertEquals(scan(path), scan(path + "&level=strong"));
    assertEquals(last.json(), api.get(path + "&cursor=" + cursor).expect(200).json());

    var release =
        TransactRequest.newBuilder()
            .setTransact(
                SnapshotRequests.release(
                    ByteString.copyFrom(Base64.getUrlDecoder().decode(cursor.split("\\.", 2)[1]))));
    release.getHeaderBuilder().setKeyspace("strong");
    assertTrue(node.data().transact(release.build()).getResult().getApplied());
    api.get(path + "&cursor=" + cursor).expect(410, "SNAPSHOT_EXPIRED");
  }

  @Test
  void theSecondPageConfirmsAProvisionalSnapshot() {
    putAll("provisional/", 3, "v");
    String path = "strong/keys?prefix=provisional/&limit=1&snapshot=24h&provisional";
    String cursor = api.get(path).expect(200).json().get("cursor").getAsString();
    assertEquals(0, snapshotsHeldForADay());
    api.get(path + "&cursor=" + cursor).expect(200);
    assertEquals(1, snapshotsHeldForADay());
  }

  private long snapshotsHeldForADay() {
    return node
        .admin()
        .listSnapshots(ListSnapshotsRequest.getDefaultInstance())
        .getSnapshotsList()
        .stream()
        .filter(held -> held.getLeftMillis() > 80_000_000)
        .count();
  }

  @Test
  void aScanOfOnePageReleasesItsSnapshot() {
    double before = readViews();
    api.get("strong/keys?prefix=none/&snapshot=5m").expect(200);
    Await.until("the snapshot is released", () -> readViews() <= before);
  }

  private static double readViews() {
    return node.page("/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith(Metric.SNAPSHOT_READ_PINS.fullName().replace('.', '_')))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .findAny()
        .orElseThrow();
  }

  @Test
  void aSnapshotPageCountsAsAScan() {
    api.get("strong/keys?prefix=none/&level=strong").expect(200);

    assertEquals(
        List.of(),
        node.page("/metrics")
            .body()
            .lines()
            .filter(line ->
                line.contains("level=\"strong\"") && line.contains("operation=\"transact\""))
            .limit(1)
            .toList());
  }

  @Test
  void aGrpcScanHoldsItsSnapshotUntilItAsksForTheRelease() {
    putAll("g/", 6, "old");
    var data = node.data();
    var request = ScanKeyspaceRequest.newBuilder().setHoldMillis(300_000);
    request.getHeaderBuilder().setKeyspace("strong");
    request.getScanBuilder().setPrefix(ByteString.copyFromUtf8("g/")).setLimit(4);
    var first = data.scanKeyspace(request.build());
    putAll("g/", 8, "new");

    request.setSnapshot(first.getSnapshot()).getScanBuilder().setStart(first.getResult().getNext());
    assertEquals(2, data.scanKeyspace(request.build()).getResult().getRowsCount());
    assertEquals(
        first.getSnapshot(),
        data.scanKeyspace(request.setReleaseAtEnd(true).build()).getSnapshot());
    var gone =
        assertThrows(
            StatusRuntimeException.class,
            () -> {
              while (true) {
                var unused = data.scanKeyspace(request.setReleaseAtEnd(false).build());
              }
            });
    assertEquals(Failure.SNAPSHOT_EXPIRED, GrpcErrors.fromStatus(gone).failure());
  }

  @Test
  void anImpossibleSnapshotIsRefused() {
    api.get("eventual/keys?snapshot=1m").expect(422, "'eventual' is EVENTUAL");
    api.get("tagged/keys?snapshot=1m").expect(422, "'tagged' has history");
    api.get("strong/keys?snapshot=1m&level=session").expect(400, "omit the level");
    api.get("strong/keys?snapshot=25h").expect(400, "snapshot cannot be");
    api.get("strong/keys?snapshot").expect(400, "snapshot=30s");
    api.get("strong/keys?snapshot=true").expect(400, "such as");
  }

  private static void putAll(String prefix, int count, String value) {
    Stream<String> keys = IntStream.range(0, count).mapToObj(i -> prefix + i);
    api.batch("strong", batch("writes", keys, "{'op':'put','key':'%s','value':'" + value + "'}"))
        .expect(200);
  }

  private static List<String> scan(String path) {
    List<String> keys = new ArrayList<>();
    String cursor = "";
    do {
      JsonObject page = api.get(path + "&cursor=" + cursor).expect(200).json();
      keys.addAll(ApiClient.column(page, "rows", "key"));
      cursor = page.has("cursor") ? page.get("cursor").getAsString() : "";
    } while (!cursor.isEmpty());
    return keys;
  }

  @Test
  void aBatchIsAppliedCompletelyOrNotAtAll() {
    String writes =
        """
        {'writes':[{'op':'increment','key':'{t}n','by':9007199254740993},
                   {'op':'put','key':'{t}a','value_base64':'/w==','if_exists':false},
                   {'op':'put','key':'{t}b','value':'😀\\n'}]}
        """;
    Reply first = api.batch("tagged", "\uFEFF" + writes).expect(200, "9007199254740993");
    api.batch("tagged", writes).expect(412, "'index':1");
    api.batch("tagged", "{'gets':[{'key':'{t}n'},{'key':'{t}a'},{'key':'{t}b'},{'key':'x'}]}")
        .expect(200, "'9007199254740993'", "'value_base64':'/w=='", "'😀\\n'", "'found':false");

    String deletes =
        """
        {'writes':[{'op':'delete','key':'{t}a','if_version':'%s'},
                   {'op':'delete','key':'{t}b','if_value':'😀\\n'},{'op':'delete','key':'{t}n'}]}
        """
            .formatted(ApiClient.column(first.json(), "results", "version").get(1));
    api.batch("tagged", deletes).expect(200);
    assertEquals(List.of(), scan("tagged/keys?prefix=%7Bt"));
  }

  @Test
  void aBatchAcrossShardsIsAtomic() {
    api.put("strong/keys/atomic7", "taken").expect(200);
    api.batch(
            "strong",
            batch(
                "writes",
                IntStream.range(0, 12).boxed(),
                "{'op':'put','key':'atomic%s','value':'','if_exists':false}"))
        .expect(412, "'index':7");
    assertEquals(List.of("atomic7"), scan("strong/keys?prefix=atomic&level=strong"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"strong", "session"})
  void strongGetsAndSessionsInDoubtNeverSeeHalfOfABatch(String level) {
    String writes =
        batch("writes", IntStream.range(0, 12).boxed(), "{'op':'increment','key':'n%s'}");
    String session = api.batch("strong", writes).expect(200).header("Capstan-Session");
    byte[] inDoubt =
        SessionToken.parse(Base64.getUrlDecoder().decode(session)).withUnknownFloors().toBytes();
    String token =
        level.equals("strong") ? session : Base64.getUrlEncoder().encodeToString(inDoubt);
    var writer =
        CompletableFuture.runAsync(() ->
            IntStream.range(0, 30).forEach(i -> whenUnlocked(() -> api.batch("strong", writes))));
    do {
      List<String> values =
          ApiClient.column(
              whenUnlocked(() -> gets("strong", level, "Capstan-Session", token)).json(),
              "rows",
              "value");
      assertEquals(Collections.nCopies(13, values.get(0)), values);
    } while (!writer.isDone());
    writer.join();
  }

  /** Repeats a request whose wait for locks has timed out. */
  private static Reply whenUnlocked(Supplier<Reply> request) {
    return Stream.generate(request)
        .filter(reply -> reply.status() != 503)
        .findFirst()
        .orElseThrow()
        .expect(200);
  }

  @ParameterizedTest
  @CsvSource({"strong,strong", "strong,session", "strong,eventual", "tagged,strong"})
  void getsAcrossShardsKeepTheirLevel(String keyspace, String level) {
    String receipt = gets(keyspace, level).expect(200).header("Capstan-Receipt");
    assertEquals(level, OpenApi.parse(receipt).get("level_given").getAsString());
  }

  /** Gets twelve keys, and the first of them twice. */
  private static Reply gets(String keyspace, String level, String... headers) {
    String gets = batch("gets", IntStream.range(0, 13).mapToObj(i -> i % 12), "{'key':'n%s'}");
    return api.send("POST " + keyspace + "/batch?level=" + level, gets.replace('\'', '"'), headers);
  }

  @Test
  void theLimitsOfABatchAreEnforced() {
    String delete = "{'op':'delete','key':'%s'}";
    api.batch("strong", batch("writes", IntStream.range(0, 512).boxed(), delete)).expect(200);
    api.batch("tagged", batch("writes", IntStream.range(0, 512).boxed(), delete))
        .expect(422, "CROSS_SHARD");
    api.batch("strong", batch("writes", IntStream.range(0, 513).boxed(), delete))
        .expect(413, "512");
    api.put("tagged/keys/large", "x".repeat(1 << 20)).expect(200);
    api.batch("tagged", batch("gets", IntStream.range(0, 512).boxed(), "{'key':'large'}"))
        .expect(413, "fewer keys");
    api.send(
            api.request(
                "POST strong/batch", BodyPublishers.ofString("{}", StandardCharsets.UTF_16)))
        .expect(400, "not UTF-8");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ``                                                      | one array
          {'gets':[]}                                             | is empty
          {'gets':[{'key':'a'}                                    | not valid JSON at line 1
          {'gets':[{'key':'a'}]}{}                                | continues after
          {'gets':[{'key':'a'}],'writes':[]}                      | field 'writes'
          {'gets':[{'key':'a','key':'b'}]}                        | gets[0]: key appears twice
          {'gets':[{'key':'a','key_base64':'YQ'}]}                | exclude each other
          {'gets':[{'key':'a','keyspace':'b'}]}                   | use /transact
          {'steps':[{'op':'get','key':'a'}]}                      | named writes or gets
          {'gets':[{'key':null}]}                                 | must be a string
          {'gets':[{'key':'\\ud800'}]}                            | unpaired surrogate
          {'gets':[{'key_base64':'?'}]}                           | expected Base64
          {'writes':[{'op':'put','key':'a'}]}                     | value is missing
          {'writes':[{'op':'delete','key':'a','if_vesion':''}]}   | field 'if_vesion'
          {'writes':[{'op':'delete','key':'a','if_version':''}]}  | if_version cannot be
          {'writes':[{'op':'increment','key':'a','by':1.5}]}      | expected an integer
          {'writes':[{'op':'increment','key':'a','if_value':''}]} | does not take [if_value]
          """)
  void aMalformedBatchIsRefused(String body, String message) {
    api.batch("strong", body).expect(400, message);
  }

  @Test
  void moreReadsThanPermitsAllSucceed() {
    HttpRequest scan = api.request("GET strong/keys", BodyPublishers.noBody()).build();
    var replies =
        Stream.generate(() -> api.http().sendAsync(scan, BodyHandlers.ofString()))
            .limit(30)
            .toList();
    replies.forEach(reply -> assertEquals(200, reply.join().statusCode(), reply.join().body()));
  }

  private static String batch(String kind, Stream<?> keys, String item) {
    return keys.map(key -> item.replace("%s", key.toString()))
        .collect(Collectors.joining(",", "{'" + kind + "':[", "]}"));
  }
}
