package io.capstan.server.frontend.rest;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.ring.KeyRanges;
import io.capstan.server.frontend.http.RawClients;
import io.capstan.server.frontend.rest.ApiClient.Event;
import io.capstan.server.frontend.rest.ApiClient.Watch;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.Change;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.KeyRange;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import io.capstan.v1.WatchRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Watches, against a running node with several shards. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WatchRouteTest {
  private static TestNode node;
  private static ApiClient api;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true", "--strong-shards=2", "--http-memory=32MiB");
    api = ApiClient.of(node);
    ApiClient.createWithHistory(node, "config", 1000);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void everyEventIdResumesWithExactlyTheRemainingChanges() throws IOException {
    Set<String> remaining = new HashSet<>(IntStream.range(0, 12).mapToObj(i -> "r/" + i).toList());
    remaining.forEach(key -> api.put("config/keys/" + key, "a\n\nevent: forged").expect(200));
    api.put("config/keys/s", "outside").expect(200);
    Set<Integer> shards = new HashSet<>();
    String id = "";
    while (!remaining.isEmpty()) {
      try (Watch watch = api.watch("config/watch?prefix=r/&revision=1", "Last-Event-ID", id)) {
        watch.next("ready");
        Event event = watch.next("change");
        assertTrue(remaining.removeAll(event.keys()), event::toString);
        shards.add(event.data().get("shard").getAsInt());
        id = event.id();
      }
    }
    assertEquals(Set.of(0, 1), shards);
    api.get("eventual/watch?after=" + id).expect(400, "another keyspace");
  }

  @ParameterizedTest
  @ValueSource(strings = {"config", "eventual"})
  void aWatchStartsAtThePresentAndResumes(String keyspace) throws IOException {
    api.put(keyspace + "/keys/k", "old").expect(200);
    Event put;
    try (Watch watch = api.watch(keyspace + "/watch?key=k")) {
      watch.next("ready");
      api.put(keyspace + "/keys/k2", "other").expect(200);
      api.put(keyspace + "/keys/k", "new").expect(200);
      put = watch.next("change");
    }
    assertEquals(List.of("new"), ApiClient.column(put.data(), "changes", "value"));
    api.send("DELETE " + keyspace + "/keys/k", "").expect(200);
    try (Watch watch = api.watch(keyspace + "/watch?key=k&after=" + put.id())) {
      watch.next("ready");
      assertEquals(
          List.of("delete"), ApiClient.column(watch.next("change").data(), "changes", "op"));
    }
  }

  @Test
  void aSlowReaderReceivesMoreThanTheMemoryBudget() throws IOException {
    try (Watch watch = api.watch("config/watch?key=large")) {
      for (int i = 0; i < 7; i++) {
        api.put("config/keys/large", i + "\0".repeat(1_000_000)).expect(200); // 6 MB as JSON
      }
      watch.next("ready");
      for (int i = 0; i < 7; i++) {
        assertEquals(
            '0' + i,
            ApiClient.column(watch.next("change").data(), "changes", "value").get(0).charAt(0));
      }
    }
  }

  @Test
  void aGrpcWatchFollowsAnEventualKeyspaceAndSharesItsBookmarksWithHttp() throws IOException {
    var request = eventual().setKeys(KeyRanges.prefix(copyFromUtf8("grpc/")));
    api.put("eventual/keys/grpc/old", "").expect(200);
    String bookmark;
    try (GrpcWatch watch = new GrpcWatch(node, request)) {
      for (int i = 0; i < 6; i++) { // each of these pages is withheld at first
        api.put("eventual/keys/outside", "").expect(200);
        api.put("eventual/keys/grpc/k", "x".repeat(20_000 + i)).expect(200);
        Change put = watch.next().get(0);
        assertEquals(20_000 + i, put.getAfter().getValue().size());
        assertFalse(put.getVersion().isEmpty());
      }
      bookmark = watch.bookmark();
    }
    api.send("DELETE eventual/keys/grpc/k", "").expect(200);
    try (Watch watch = api.watch("eventual/watch?prefix=grpc/&after=" + bookmark)) {
      request.setBookmark(watch.next("ready").id());
      assertEquals(List.of("grpc/k"), watch.next("change").keys());
    }
    try (GrpcWatch watch = new GrpcWatch(node, request)) {
      assertFalse(watch.next().get(0).hasAfter());
    }
  }

  @Test
  void aGrpcWatchOfAnEventualKeyspaceRefusesWhatItCannotDeliver() {
    KeyRange backward =
        KeyRange.newBuilder().setStart(copyFromUtf8("b")).setEnd(copyFromUtf8("a")).build();
    for (var request :
        List.of(
            eventual().setStart(WatchRequest.Start.START_SCAN),
            eventual().setStart(WatchRequest.Start.START_OLDEST),
            eventual().setRevision(1),
            eventual().setKeys(backward),
            eventual().setBookmark("?"))) {
      assertEquals(Failure.INVALID_ARGUMENT, refusal(node, request));
    }
    api.ensure("siblings", "{'mode':'eventual','siblings':true}").expect(201);
    assertEquals(Failure.OPERATION_UNSUPPORTED, refusal(node, eventual().setKeyspace("siblings")));
  }

  @Test
  @Tag("slow")
  void aNodeLimitsItsGrpcWatchesOfEventualKeyspaces(@TempDir Path directory) throws IOException {
    List<GrpcWatch> open = new ArrayList<>();
    try (TestNode own = new TestNode(directory)) {
      own.start();
      ApiClient.createWithHistory(own, "config", 1000);
      for (int i = 0; i < 256; i++) {
        open.add(new GrpcWatch(own, eventual()));
      }
      assertEquals(Failure.OVERLOADED, refusal(own, eventual()));
      open.add(new GrpcWatch(own, eventual().setKeyspace("config")));
      open.get(0).close();
      Await.until("the closed watch makes room", () -> tryOpen(own, open));
    } finally {
      open.forEach(GrpcWatch::close);
    }
  }

  private static boolean tryOpen(TestNode at, List<GrpcWatch> open) {
    try {
      return open.add(new GrpcWatch(at, eventual()));
    } catch (StatusRuntimeException refused) {
      return false;
    }
  }

  private static WatchRequest.Builder eventual() {
    return WatchRequest.newBuilder().setKeyspace("eventual");
  }

  private static Failure refusal(TestNode at, WatchRequest.Builder request) {
    return GrpcErrors.fromStatus(
            assertThrows(StatusRuntimeException.class, () -> new GrpcWatch(at, request).close()))
        .failure();
  }

  @Test
  void aDiscardedPositionReturns410() throws IOException {
    String id;
    try (Watch watch = api.watch("eventual/watch")) {
      id = watch.next("ready").id();
    }
    for (int i = 0; i < 9; i++) {
      api.put("eventual/keys/large", "x".repeat(1 << 20)).expect(200);
    }
    api.get("eventual/watch", "Last-Event-ID", id).expect(410, "REVISION_COMPACTED");
  }

  @Test
  @Tag("slow") // History is kept for at least ten seconds.
  void aCompactedRevisionReturns410() {
    ApiClient.createWithHistory(node, "brief", 1);
    Await.until(
        "the first revision is compacted",
        () -> {
          api.put("brief/keys/k", "").expect(200);
          try (RawClients clients = new RawClients()) {
            return openRaw(clients, "brief/watch?revision=1").endsWith("410");
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
    api.get("brief/watch?revision=1").expect(410, "REVISION_COMPACTED");
  }

  @ParameterizedTest
  @ValueSource(strings = {"config", "eventual"})
  void stalledWatchersLeaveRoomForRequestsAndSmallEvents(String keyspace) throws IOException {
    try (RawClients stalled = new RawClients();
        Watch small = api.watch(keyspace + "/watch?key=small")) {
      for (int i = 0; i < 20; i++) {
        assertEquals("HTTP/1.1 200", openRaw(stalled, keyspace + "/watch?key=stalled"));
      }
      small.next("ready");
      for (int i = 0; i < 4; i++) {
        api.put(keyspace + "/keys/stalled", "\0".repeat(1 << 20)).expect(200);
        api.put(keyspace + "/keys/small", "").expect(200);
        assertEquals(List.of("small"), small.next("change").keys());
      }
      String before = memoryPauses();
      Await.until("the waiting watches are counted", () -> !memoryPauses().equals(before));
    }
  }

  private static String memoryPauses() {
    return node.page("/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith("capstan_watch_memory_pauses_total "))
        .findAny()
        .orElseThrow();
  }

  @Test
  void aPageAboveMaxBytesIsWithheldAndNotSkipped() {
    var admin = node.admin();
    var read = ReadMergesRequest.newBuilder().setKeyspace("eventual").setMaxBytes(500);
    read.setFrom(admin.readMerges(read.build()).getNext()).setWaitMillis(1000);
    api.put("eventual/keys/withheld", "x".repeat(500)).expect(200);
    ReadMergesResponse page = admin.readMerges(read.build());
    assertTrue(page.getWithheld());
    assertEquals(0, page.getChangesCount());
    assertEquals(
        1,
        admin.readMerges(read.setFrom(page.getNext()).clearMaxBytes().build()).getChangesCount());
  }

  /** Starts a watch, and reads only its protocol and status. */
  private static String openRaw(RawClients clients, String path) throws IOException {
    String request = "GET /v1/keyspaces/" + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
    return new String(
        clients.send(api.port(), Optional.empty(), request).getInputStream().readNBytes(12), UTF_8);
  }

  @Test
  void droppingTheKeyspaceEndsTheWatch() throws IOException {
    ApiClient.createWithHistory(node, "dropped", 1000);
    try (Watch watch = api.watch("dropped/watch")) {
      watch.next("ready");
      var unused =
          node.admin().dropKeyspace(DropKeyspaceRequest.newBuilder().setName("dropped").build());
      Event failure = watch.next("failure");
      assertTrue(failure.data().toString().contains("KEYSPACE_"), failure::toString);
      assertNull(watch.lines().readLine());
    }
  }

  @Test
  @Tag("slow")
  void aSilentWatchSendsHeartbeats() throws IOException {
    try (Watch watch = api.watch("config/watch?key=silent")) {
      assertEquals(watch.next("ready").id(), watch.next("progress").id());
    }
  }

  @Test
  void anImpossibleWatchIsRefused() {
    api.get("strong/watch").expect(422, "--feed");
    api.get("config/watch?from=scan").expect(400, "only a change feed");
    api.get("eventual/watch?from=oldest").expect(400, "no change feed");
    api.get("config/watch?from=then").expect(400, "now, oldest or scan");
    api.get("config/watch?revision=2").expect(400, "each shard counts");
    api.get("eventual/watch?revision=1").expect(400, "no revisions");
    api.get("config/watch?key=a&prefix=b").expect(400, "either key");
    api.get("config/watch?start=b&end=a").expect(400, "less than end");
    api.get("config/watch", "Last-Event-ID", "42").expect(400, "event id");
    // This id has only a field that is 0. The parameter from=oldest keeps a stream from opening.
    api.get("eventual/watch?from=oldest&after=EAA").expect(400, "event id");
  }
}
