package io.capstan.server.frontend.rest;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.config.HostPort;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.coordinator.gateway.Gateways;
import io.capstan.server.coordinator.gateway.LocalOperations;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.frontend.console.AdminHttp;
import io.capstan.server.frontend.console.AdminPages;
import io.capstan.server.frontend.console.CanStopRoute;
import io.capstan.server.frontend.console.ConsoleApi;
import io.capstan.server.frontend.console.RingApi;
import io.capstan.server.frontend.console.playground.Playgrounds;
import io.capstan.server.frontend.rest.ApiClient.Reply;
import io.capstan.server.frontend.rest.call.Backend;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.security.Access;
import io.capstan.server.security.Caller;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.LeaderlessMetadata;
import io.capstan.v1.Level;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The admin port in front of a coordinator that fails on demand. */
@Timeout(60)
class ErrorStatusTest implements LocalOperations {
  private static final OperationResponse EMPTY =
      new OperationResponse(OutcomeHeader.getDefaultInstance(), Outcome.getDefaultInstance());

  private final Metrics metrics = new Metrics();
  private final List<AdminHttp> servers = new ArrayList<>();
  private final CompletableFuture<OperationResponse> outcome = new CompletableFuture<>();

  @AfterEach
  void stop() {
    servers.forEach(AdminHttp::close);
  }

  @ParameterizedTest
  @CsvSource({
    "TOKEN_FOREIGN,400,refused",
    "UNAUTHENTICATED,401,refused",
    "PERMISSION_DENIED,403,refused",
    "KEYSPACE_GONE,404,refused",
    "INDEX_UNKNOWN,404,refused",
    "INDEX_BUILDING,409,refused",
    "VERSION_UNSUPPORTED,409,refused",
    "LIMIT_EXCEEDED,413,refused",
    "OPERATION_UNSUPPORTED,422,refused",
    "OVERLOADED,429,refused",
    "CORRUPT_ROW,500,refused",
    "INTERNAL,500,unknown",
    "NOT_LEADER,503,refused",
    "DEADLINE_EXCEEDED,504,unknown",
    "DISK_FULL,507,refused"
  })
  void aFailureHasItsDocumentedStatusInEveryOperation(
      Failure failure, int status, String certainty) {
    ApiClient api = start("--http-api=true");
    failWith(failure);
    Route first = failure == Failure.DISK_FULL ? Route.PUT : Route.SCAN;
    for (Route route : EnumSet.range(first, Route.BATCH)) {
      Reply reply =
          api.send(OpenApiTest.line(route), OpenApiTest.body(route), "Capstan-Forward", "never");
      reply.expect(status, route == Route.HEAD ? "" : "'outcome':'" + certainty);
      assertEquals(status == 429 || status == 503 ? "2" : "", reply.header("Retry-After"));
    }
  }

  @ParameterizedTest
  @EnumSource
  void onlyStatuses500And504LeaveTheOutcomeOpen(Failure failure) {
    assertTrue(failure.definite() || Set.of(500, 504).contains(Errors.status(failure)));
  }

  @Test
  void anUnknownOutcomeIsRetryableOnlyIfARepeatIsHarmless() {
    ApiClient api = start("--http-api=true");
    failWith(Failure.DEADLINE_EXCEEDED);
    api.put("strong/keys/k", "").expect(504, "'retryable':false");
    api.put("strong/keys/k", "", "Idempotency-Key", "a").expect(504, "'retryable':true");
    api.get("strong/keys/k").expect(504, "'retryable':true");
  }

  @Test
  void theApiIsOffByDefaultAndThePlaygroundOpensOnlyItsOwnPart() {
    ApiClient api = start("--playground=true");
    api.get("/v1/keyspaces").expect(403, "http-api=true");
    api.get("/api/playground/v1/keyspaces").expect(200, "'name':'strong'");
    api.send("POST /api/playground/v1/keyspaces/strong/increment/k", "").expect(404);
    api.send("DELETE /api/playground/v1/keyspaces/strong/keys?prefix=k", "").expect(405);
    api.send("DELETE /api/playground/v1/keyspaces/strong?confirm=strong", "").expect(404);
  }

  @Test
  void aClientThatStopsWaitingIsCountedAsATimeout() {
    ApiClient api = start("--http-api=true");
    HttpRequest impatient =
        api.request("GET strong/keys/k?timeout=60s", HttpRequest.BodyPublishers.noBody())
            .timeout(Duration.ofMillis(300))
            .build();
    Await.until(
        "the timeout is counted",
        () -> {
          api.http()
              .sendAsync(impatient, HttpResponse.BodyHandlers.discarding())
              .handle((response, timeout) -> true)
              .join();
          return metrics
              .scrape()
              .contains("code=\"DEADLINE_EXCEEDED\",keyspace=\"strong\",outcome=\"failed\"");
        });
  }

  @Test
  void anExistingKeyspaceIsEnsuredWithoutTheMetadataLeader() {
    ApiClient api = start("--http-api=true");

    api.ensure("strong", "{'mode':'strong'}").expect(200);
    api.ensure("new", "{'mode':'strong'}").expect(503, "'retryable':true");
  }

  @Test
  void listingsAnswerHead() {
    ApiClient api = start("--http-api=true");
    for (String path : List.of("/v1/openapi.json", "/v1/keyspaces", "strong/keys?level=eventual")) {
      HttpRequest head = api.request("HEAD " + path, HttpRequest.BodyPublishers.noBody()).build();
      assertEquals(
          200,
          api.http().sendAsync(head, HttpResponse.BodyHandlers.discarding()).join().statusCode(),
          path);
    }
  }

  @Test
  void aDrainingNodeRefusesNewRequestsAndAnswersEarlierOnes() {
    ApiClient api = start("--http-api=true");
    var inFlight = CompletableFuture.supplyAsync(() -> api.put("strong/keys/k", ""));
    Await.until("the write is in flight", () -> outcome.getNumberOfDependents() > 0);
    assertFalse(servers.get(0).drain(Duration.ofMillis(10)));
    api.get("strong/watch", ApiClient.EVENT_SOURCE).expect(200, "event: failure", "is stopping");
    api.get("strong/keys/watch", ApiClient.EVENT_SOURCE).expect(503);
    for (Route route : Route.values()) {
      api.send(OpenApiTest.line(route), OpenApiTest.body(route)).expect(503);
    }
    outcome.complete(EMPTY);
    assertEquals("close", inFlight.join().expect(200).header("Connection"));
  }

  @Test
  void scansThatWaitForALeaderDoNotBlockOtherLevels() {
    ApiClient api = start("--http-api=true");
    HttpRequest stuck =
        api.request("GET strong/keys?level=strong&timeout=30s", HttpRequest.BodyPublishers.noBody())
            .build();
    for (int i = 0; i < 4; i++) {
      var unused = api.http().sendAsync(stuck, HttpResponse.BodyHandlers.discarding());
    }
    Await.until("the scans hold all permits", () -> outcome.getNumberOfDependents() == 4);
    api.get("strong/keys?level=strong&timeout=50ms").expect(429, "too many scans");
    api.get("strong/keys?level=eventual").expect(200);
  }

  @Test
  void tokenListsAndIncarnationsWaitForTheUpgrade() {
    ClusterState state = new ClusterState(OneNode.formed("n1").toBuilder().setFormat(10).build());
    ApiClient api = start("--http-api=true", () -> state);
    String token = Scalars.token(ByteString.copyFrom(state.newSession().toBytes()));
    String incarnation = HexFormat.of().toHexDigits(state.incarnation()) + "-00000001";

    assertEquals(
        "", api.get("strong", "Capstan-Session", token).expect(200).header("Capstan-Incarnation"));
    api.get("strong", "Capstan-Session", token + "," + token).expect(409, "upgrade --finish");
    api.get("strong", "Capstan-Incarnation", incarnation).expect(409, "upgrade --finish");
    api.transact("strong", "{'op':'get','key':'k','incarnation':'" + incarnation + "'}")
        .expect(409, "upgrade --finish");
    api.post("/v1/session").expect(409, "upgrade --finish");
    new PollingInstance(api, "strong", 1, "").send("").expect(409, "upgrade --finish");
    api.transact("strong", "{'op':'advance','position':''}").expect(409, "upgrade --finish");
  }

  @Override
  public void check(Caller caller, OperationRequest request) {}

  @Override
  public CompletionStage<OperationResponse> execute(OperationRequest request, long arrivedNanos) {
    return request.header().getLevel() == Level.LEVEL_EVENTUAL ? completedFuture(EMPTY) : outcome;
  }

  private void failWith(Failure failure) {
    outcome.complete(
        OperationResponse.refused(
            CapstanException.of(failure, "injected").withRetryAfterMillis(1500).error()));
  }

  private ApiClient start(String flag) {
    return start(flag, new OneNode()::state);
  }

  private ApiClient start(String flag, Supplier<ClusterState> cluster) {
    ServerConfig config =
        ServerConfig.ofFlags(
            List.of("--node-id=n1", "--cluster-id=demo", "--initial-nodes=n1=h:1", flag));
    Ticker ticker = Ticker.system();
    Backend backend =
        new Backend(
            Gateways.isolated(cluster, this, Runnable::run, ticker),
            metrics.newClientMeters(keyspace -> true),
            cluster,
            new Access(cluster, InstantSource.system()),
            InstantSource.system(),
            ticker,
            Timers.system());
    ConsoleApi console =
        new ConsoleApi(
            "n1",
            cluster,
            (node, read) -> new CompletableFuture<>(),
            Runnable::run,
            ticker,
            backend.clock());
    AdminPages pages =
        new AdminPages(
            () -> "",
            Optional::empty,
            Optional::empty,
            new CanStopRoute("n1", nodes -> new CompletableFuture<>()),
            new Playgrounds().restricted(console),
            new RingApi(
                "n1", backend.cluster(), node -> new CompletableFuture<>(), Runnable::run, () -> 0),
            console,
            Playgrounds.off(),
            new RestApi(config, backend, new LeaderlessMetadata()));
    AdminHttp server =
        AdminHttp.start(
            new HostPort("127.0.0.1", 0), 1, AdminHttp.limits(config), Optional.empty(), pages);
    servers.add(server);
    return ApiClient.at(server.port());
  }
}
