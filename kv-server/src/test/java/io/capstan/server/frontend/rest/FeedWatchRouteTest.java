package io.capstan.server.frontend.rest;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.SliceRanges;
import io.capstan.server.frontend.rest.ApiClient.Event;
import io.capstan.server.frontend.rest.ApiClient.Watch;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.WatchRequest;
import io.capstan.v1.WatchResponse;
import io.capstan.watch.FeedBookmarks;
import io.capstan.watch.WatchPositions;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Watches of change feeds over HTTP and gRPC, against a running node with two shards. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class FeedWatchRouteTest {
  private static TestNode node;
  private static ApiClient api;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true", "--strong-shards=2");
    api = ApiClient.of(node);
    setFeed(3_600_000);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static void setFeed(long millis) {
    var unused =
        node.admin()
            .alterKeyspace(
                AlterKeyspaceRequest.newBuilder()
                    .setName("strong")
                    .setFeedRetentionMillis(millis)
                    .build());
  }

  private static Set<String> put(String prefix, int count, String value) {
    Set<String> keys = new HashSet<>(IntStream.range(0, count).mapToObj(i -> prefix + i).toList());
    keys.forEach(key -> api.put("strong/keys/" + key, value).expect(200));
    return keys;
  }

  private static JsonObject nextChange(Watch watch) throws IOException {
    return watch.next("change").data().getAsJsonArray("changes").get(0).getAsJsonObject();
  }

  /** Reads events until each key has arrived exactly once. */
  private static void expect(Watch watch, Set<String> keys) throws IOException {
    for (Set<String> remaining = new HashSet<>(keys); !remaining.isEmpty(); ) {
      watch.next("change").keys().forEach(key -> assertTrue(remaining.remove(key), key));
    }
  }

  /** Reads one event per connection until each key has arrived exactly once. */
  private static void resumeAfterEachEvent(String path, String first, Set<String> remaining)
      throws IOException {
    for (String id = first; !remaining.isEmpty(); ) {
      try (Watch watch = api.watch(path, "Last-Event-ID", id)) {
        watch.next("ready");
        Event event = watch.next("change");
        event.keys().forEach(key -> assertTrue(remaining.remove(key), key));
        id = event.id();
      }
    }
  }

  @Test
  void changesNameTheirCauseTimeExpiryAndTransaction() throws IOException {
    try (Watch watch = api.watch("strong/watch?key=k")) {
      watch.next("ready");
      api.put("strong/keys/k?ttl=1h", "v").expect(200);
      JsonObject put = nextChange(watch);
      assertEquals(
          Set.of("op", "key", "value", "version", "cause", "time", "expires_at"), put.keySet());

      api.batch(
              "strong", "{'writes':[{'op':'delete','key':'k'},{'op':'put','key':'j','value':''}]}")
          .expect(200);
      JsonObject delete = nextChange(watch);
      assertEquals("delete", delete.get("cause").getAsString());
      assertEquals(2, delete.getAsJsonObject("transaction").get("writes").getAsInt());
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"fed|'feed_millis':60000,'feed_previous':true", "kept|'history':true"})
  void previousValuesReachOnlyTheWatchesThatAsk(String name, String options) throws IOException {
    api.ensure(name, "{'mode':'strong'," + options + "}").expect(201);
    String large = "\1".repeat(Limits.VALUE_BYTES_MAX);
    try (Watch asking = api.watch(name + "/watch?previous=true");
        Watch other = api.watch(name + "/watch");
        var grpc =
            new GrpcWatch(node, WatchRequest.newBuilder().setKeyspace(name).setWantBefore(true))) {
      asking.next("ready");
      other.next("ready");
      api.put(name + "/keys/k", large).expect(200);
      assertFalse(nextChange(asking).get("existed").getAsBoolean());
      assertFalse(nextChange(other).has("existed"));
      assertTrue(grpc.next().get(0).getBeforeKnown());

      api.put(name + "/keys/k", large).expect(200);
      assertEquals(large, nextChange(asking).get("previous").getAsString());
      assertFalse(nextChange(other).has("previous"));
      assertEquals(large, grpc.next().get(0).getBefore().getValue().toStringUtf8());
    }
  }

  @Test
  void aWatchCannotAskForPreviousValuesThatAreNotRecorded() {
    api.get("strong/watch?previous=true").expect(422, "kv keyspace alter strong --feed-previous");
    api.get("eventual/watch?previous=true").expect(422, "is EVENTUAL");
  }

  @ParameterizedTest
  @ValueSource(strings = {"oldest", "scan"})
  void everyEventIdResumesWithExactlyTheRemainingChanges(String from) throws IOException {
    resumeAfterEachEvent("strong/watch?prefix=" + from + "&from=" + from, "", put(from, 10, ""));
  }

  @Test
  void theFirstIdOfAWatchFromTheOldestChangeHasFixedPositions() throws IOException {
    try (Watch watch = api.watch("strong/watch?prefix=fixed&from=oldest")) {
      var start = WatchPositions.parse(watch.next("ready").id()).orElseThrow().getFeed();
      assertEquals(SliceRanges.ALL, FeedBookmarks.span(start));
      assertTrue(start.getCursorsList().stream().allMatch(cursor -> cursor.getPosition() > 0));
    }
  }

  @Test
  void aScanEndsWithAMarkerAndContinuesWithChanges() throws IOException {
    Set<String> rows = put("rows/", 12, "x".repeat(20_000));
    try (Watch watch = api.watch("strong/watch?prefix=rows/&from=scan")) {
      assertTrue(watch.next("ready").data().has("scanning"));
      expect(watch, rows);
      watch.next("scanned");
      expect(watch, put("rows/", 2, "x".repeat(1 << 20)));
    }
  }

  @Test
  @Tag("slow")
  void watchesAndTheirIdsSurviveASplitAndAMerge() throws IOException {
    var change = ChangeShardsRequest.newBuilder();
    var split = change.setSplit(ChangeShardsRequest.Split.getDefaultInstance()).build();
    var merge = change.setMerge(ChangeShardsRequest.Merge.newBuilder().setOther(2)).build();
    var cluster = GetClusterRequest.newBuilder().setKnowsSplits(true).build();
    Set<String> all = new HashSet<>();
    try (Watch watch = api.watch("strong/watch?prefix=moved/")) {
      String id = watch.next("ready").id();
      for (ChangeShardsRequest request : List.of(split, merge)) {
        var unused = node.admin().changeShards(request);
        Set<String> keys = put("moved/during/" + request.getChangeCase(), 12, "");
        Await.until(
            "the migration ends", () -> node.admin().getCluster(cluster).getMigrationsCount() == 0);
        keys.addAll(put("moved/after/" + request.getChangeCase(), 12, ""));
        expect(watch, keys);
        all.addAll(keys);
        resumeAfterEachEvent("strong/watch?prefix=moved/", id, new HashSet<>(all));
      }
    }
  }

  @Test
  void aStaleOrForeignIdIsRefused() throws IOException {
    String id;
    try (Watch watch = api.watch("strong/watch?prefix=stale")) {
      id = watch.next("ready").id();
      api.get("strong/watch?prefix=other&after=" + id).expect(400, "different keys");
      api.get("strong/watch?revision=1").expect(400, "no revisions");
      setFeed(0);
      assertTrue(watch.next("failure").data().toString().contains("REVISION_COMPACTED"));
      api.get("strong/watch?prefix=stale&after=" + id).expect(410, "turned off");
    } finally {
      setFeed(3_600_000);
    }
    api.get("strong/watch?prefix=stale&after=" + id).expect(410, "start a new watch");
  }

  @Test
  void aGrpcWatchScansFollowsAndSharesItsBookmarksWithHttp() throws IOException {
    Set<String> remaining = put("grpc/", 4, "x".repeat(1 << 20));
    var request =
        WatchRequest.newBuilder()
            .setKeyspace("strong")
            .setKeys(KeyRanges.prefix(copyFromUtf8("grpc/")));
    try (var call = Context.current().withCancellation()) {
      Iterator<WatchResponse> responses =
          watch(call, request.setStart(WatchRequest.Start.START_SCAN));
      WatchResponse last;
      do {
        last = responses.next();
        last.getChangesList()
            .forEach(row -> assertTrue(remaining.remove(row.getKey().toStringUtf8())));
      } while (last.getScanning());
      assertEquals(Set.of(), remaining);

      Set<String> later = put("grpc/later", 1, "");
      assertEquals("grpc/later0", nextKey(responses));
      assertEquals("grpc/later0", nextKey(watch(call, request.setBookmark(last.getBookmark()))));
      resumeAfterEachEvent("strong/watch?prefix=grpc/", last.getBookmark(), later);

      var refusal =
          assertThrows(StatusRuntimeException.class, watch(call, request.setBookmark("?"))::next);
      assertEquals(Status.Code.INVALID_ARGUMENT, refusal.getStatus().getCode());
    }
  }

  private static Iterator<WatchResponse> watch(Context call, WatchRequest.Builder request) {
    Context previous = call.attach();
    try {
      return node.data().watch(request.build());
    } finally {
      call.detach(previous);
    }
  }

  private static String nextKey(Iterator<WatchResponse> responses) {
    WatchResponse response = responses.next();
    return response.getChangesCount() == 0
        ? nextKey(responses)
        : response.getChanges(0).getKey().toStringUtf8();
  }
}
