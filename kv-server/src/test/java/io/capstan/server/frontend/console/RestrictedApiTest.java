package io.capstan.server.frontend.console;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.server.frontend.console.playground.Playgrounds;
import io.capstan.server.frontend.http.WebRequest;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.Backend;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.metrics.ClientRequest;
import io.capstan.server.security.KnownUser;
import io.capstan.server.testing.Await;
import io.capstan.v1.Conflict;
import io.capstan.v1.ConflictingWrite;
import io.capstan.v1.EffectiveSetting;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HeldSnapshot;
import io.capstan.v1.HeldSnapshots;
import io.capstan.v1.HotKey;
import io.capstan.v1.ListConflictsResponse;
import io.capstan.v1.Node;
import io.capstan.v1.Role;
import io.capstan.v1.SlowRequest;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RestrictedApiTest {
  private static final KnownUser ADMIN = KnownUser.of("root", Role.ROLE_ADMIN, "");
  private static final KnownUser STRONG = KnownUser.of("ann", Role.ROLE_READ, "strong");
  private static final KnownUser EVENTUAL = KnownUser.of("bob", Role.ROLE_READ, "eventual");
  private static final List<String> PATHS =
      List.of(
          "/api/slow",
          "/api/hot-keys",
          "/api/settings",
          "/api/snapshots",
          "/api/conflicts?keyspace=eventual");
  private static final List<String> KEYS = List.of("slow-key", "hot-key", "lost-key");
  private static final List<String> TEXTS = List.of("sender", "owner-name", "/secret/path");

  private final List<String> asked = new ArrayList<>();
  private final Map<String, Long> epochs = new HashMap<>(Map.of("n1", 1L, "n2", 1L));
  private boolean snapshotsFail;

  @Test
  void eachViewerGetsOnlyTheirPartOfTheSameCachedReports() {
    RestrictedApi api =
        api(new Playgrounds().with("--http-api=true").withUsers(ADMIN, STRONG, EVENTUAL));
    assertEquals(
        Stream.concat(KEYS.stream(), TEXTS.stream()).toList(), secrets(api, ADMIN.token()));
    assertEquals(List.of("slow-key", "hot-key"), secrets(api, STRONG.token()));
    assertEquals(List.of("lost-key"), secrets(api, EVENTUAL.token()));
    assertEquals(List.of(), secrets(api, ""));
    assertEquals(List.of("n1", "n2"), asked, "the hot keys were fetched once");
  }

  @Test
  void aPortThatServesNoRowsShowsNoSecretsToAnyone() {
    assertEquals(List.of(), secrets(api(new Playgrounds()), ""));
    assertEquals(List.of(), secrets(api(new Playgrounds().withUsers(ADMIN)), ADMIN.token()));
    assertEquals(6, secrets(api(new Playgrounds().with("--playground=true")), "").size());
  }

  @Test
  void otherWebsitesAndUnknownTokensAreRefusedAndNothingIsStored() {
    RestrictedApi open = api(new Playgrounds().with("--http-api=true"));
    RestrictedApi secured = api(new Playgrounds().with("--http-api=true").withUsers(ADMIN));
    for (String path : PATHS) {
      assertEquals(403, get(open, path, "origin", "http://other.example").status(), path);
      assertEquals(403, get(open, path, "host", "rebound.example:7600").status(), path);
      assertEquals(401, get(secured, path, "authorization", STRONG.token()).status(), path);
      Map<String, String> headers = get(open, path, "accept", "*/*").headers();
      assertEquals("no-store", headers.get("Cache-Control"));
      assertEquals("same-origin", headers.get("Cross-Origin-Resource-Policy"));
    }
  }

  @Test
  void theReportsOfAllNodesAreMerged() {
    RestrictedApi api = api(new Playgrounds().with("--http-api=true"));
    assertShows(api, "/api/hot-keys", "\"requests_per_second\":{\"n1\":7,\"n2\":7}");
    assertShows(api, "/api/snapshots", "\"nodes\":[\"n1\",\"n2\"]}]");
    assertShows(
        api,
        "/api/conflicts?keyspace=eventual",
        "\"present\":{\"version\":\"%s\",\"time_millis\":2,"
            .formatted(HexFormat.of().formatHex(stamp(2).toByteArray())));
    assertEquals(400, get(api, "/api/conflicts?keyspace=strong", "accept", "*/*").status());
  }

  @Test
  void nodesWithoutAReportAreNamedAndEarlierReleasesAreNotAsked() {
    epochs.put("n2", 0L);
    snapshotsFail = true;
    RestrictedApi api = api(new Playgrounds().with("--http-api=true"));
    assertShows(
        api,
        "/api/hot-keys",
        "\"missing\":{\"n2\":\"its release lacks this report\",\"n3\":\"it is not responding\"}");
    assertEquals(List.of("n1"), asked);
    assertShows(api, "/api/snapshots", "\"n1\":\"it failed with OVERLOADED\",");
  }

  private static void assertShows(RestrictedApi api, String path, String part) {
    String json = get(api, path, "accept", "*/*").body().toStringUtf8();
    assertTrue(json.contains(part), json);
  }

  /** Returns the secrets that any route reveals to the holder of a token. */
  private static List<String> secrets(RestrictedApi api, String token) {
    StringBuilder all = new StringBuilder();
    for (String path : PATHS) {
      WebResponse response = get(api, path, "authorization", token);
      assertEquals(200, response.status(), response.body().toStringUtf8());
      all.append(response.body().toStringUtf8());
    }
    return Stream.concat(KEYS.stream(), TEXTS.stream())
        .filter(secret ->
            all.indexOf(secret) >= 0
                || all.indexOf(Base64.getEncoder().encodeToString(bytes(secret).toByteArray()))
                    >= 0)
        .toList();
  }

  private static WebResponse get(RestrictedApi api, String target, String header, String value) {
    Map<String, List<String>> headers = new HashMap<>(Map.of("host", List.of("127.0.0.1:7600")));
    headers.put(header, List.of(value));
    String[] parts = (target + "?").split("\\?", -1);
    var request =
        new WebRequest(
            "GET",
            parts[0],
            parts[1],
            headers,
            "127.0.0.1",
            List.of(),
            null,
            ClientRequest.UNCOUNTED,
            ByteString.EMPTY);
    return Await.result(api.get(request).orElseThrow());
  }

  private RestrictedApi api(Playgrounds node) {
    Backend real = node.backend();
    ClusterMetadata.Builder metadata = real.state().metadata().toBuilder().clearNodes();
    Stream.of("n1", "n2", "n3").forEach(id -> metadata.addNodes(Node.newBuilder().setId(id)));
    metadata.getKeyspacesBuilderList().stream()
        .filter(keyspace -> keyspace.getName().equals("eventual"))
        .forEach(keyspace -> keyspace.getOptionsBuilder().setConflictJournal(10));
    ClusterState state = new ClusterState(metadata.build());
    var backend =
        new Backend(
            real.gateway(),
            real.clients(),
            () -> state,
            real.access(),
            real.clock(),
            () -> 0,
            real.timers());
    var console =
        new ConsoleApi("n1", () -> state, this::status, Runnable::run, () -> 0, real.clock());
    var members = new RestrictedApi.Members(id -> snapshots(), (id, request) -> conflicts(id));
    return new RestrictedApi(node.config(), backend, console, members, Runnable::run);
  }

  private CompletionStage<GetNodeStatusResponse> status(String node, GetNodeStatusRequest request) {
    if (!epochs.containsKey(node)) {
      return CompletableFuture.failedFuture(CapstanException.of(Failure.UNAVAILABLE, "down"));
    }
    if (request.getHotKeys()) {
      asked.add(node);
    }
    return completedFuture(
        GetNodeStatusResponse.newBuilder()
            .setEpoch(epochs.get(node))
            .addSlowRequests(
                SlowRequest.newBuilder()
                    .addKeyspaces("strong")
                    .setKey(bytes("slow-key"))
                    .setUser("sender"))
            .addHotKeys(
                HotKey.newBuilder()
                    .setKeyspace("strong")
                    .setKey(bytes("hot-key"))
                    .setRequestsPerSecond(7))
            .addSettings(
                EffectiveSetting.newBuilder().setName("directory").setValue("/secret/path"))
            .build());
  }

  private CompletionStage<HeldSnapshots> snapshots() {
    if (snapshotsFail) {
      throw CapstanException.of(Failure.OVERLOADED, "a message with a key");
    }
    return completedFuture(
        HeldSnapshots.newBuilder()
            .addSnapshots(HeldSnapshot.newBuilder().setOwner("owner-name"))
            .build());
  }

  private static CompletionStage<ListConflictsResponse> conflicts(String node) {
    var conflict =
        Conflict.newBuilder()
            .setKey(bytes("lost-key"))
            .setLost(ConflictingWrite.newBuilder().setVersion(stamp(0)))
            .setPresent(ConflictingWrite.newBuilder().setVersion(stamp(node.equals("n2") ? 2 : 1)));
    return completedFuture(ListConflictsResponse.newBuilder().addConflicts(conflict).build());
  }

  private static ByteString stamp(long millis) {
    return ByteString.copyFrom(new Stamp(HybridTime.ofMillis(millis), 1, 1, 1).toBytes());
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
