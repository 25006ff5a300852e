package io.capstan.server.frontend.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.runtime.Ticker;
import io.capstan.server.config.ConfigException;
import io.capstan.server.config.HostPort;
import io.capstan.server.frontend.console.playground.Playgrounds;
import io.capstan.server.frontend.http.HttpLimits;
import io.capstan.server.frontend.http.RawClients;
import io.capstan.server.frontend.http.ServerTls;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.testing.Await;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class AdminHttpTest {
  private static final HostPort ANY_PORT = new HostPort("127.0.0.1", 0);
  private static final HttpLimits LIMITS = AdminHttp.limits(new Playgrounds().config());

  private final HttpClient client = HttpClient.newHttpClient();
  private volatile Optional<String> notLive = Optional.empty();
  private volatile Optional<String> notReady = Optional.empty();
  private final CompletableFuture<GetNodeStatusResponse> other = new CompletableFuture<>();
  private final AdminPages pages =
      new AdminPages(
          () -> "capstan_x 1\n",
          () -> notLive,
          () -> notReady,
          new CanStopRoute("n1", nodes -> new CompletableFuture<>()),
          new Playgrounds().restricted(console()),
          ring(),
          console(),
          Playgrounds.on(),
          new Playgrounds().api());
  private final AdminHttp admin = AdminHttp.start(ANY_PORT, 2, LIMITS, Optional.empty(), pages);

  @AfterEach
  void close() {
    admin.close();
  }

  @Test
  void metricsAreServedAsPrometheusText() throws Exception {
    HttpResponse<String> response = get("/metrics");
    assertEquals(200, response.statusCode());
    assertEquals("capstan_x 1\n", response.body());
    assertEquals(
        Optional.of("text/plain; version=0.0.4; charset=utf-8"),
        response.headers().firstValue("Content-Type"));
  }

  @Test
  void healthIsUpUntilTheProcessMakesNoProgress() throws Exception {
    assertPage("/health", 200, "{\"status\":\"up\"}\n");
    notLive = Optional.of("no entry applied for 60 s");
    assertPage("/health", 503, "{\"status\":\"down\",\"because\":\"no entry applied for 60 s\"}\n");
    assertPage("/ready", 200, "{\"status\":\"up\"}\n");
  }

  @Test
  void aDrainingNodeIsLiveButNotReady() throws Exception {
    assertTrue(admin.drain(Duration.ofSeconds(30)));
    assertEquals(503, get("/ready").statusCode());
    assertEquals(200, get("/health").statusCode());
  }

  @Test
  void anUnreadyNodeSaysWhyInValidJson() throws Exception {
    notReady = Optional.of("shard \"0\" has\nno leader");
    assertPage(
        "/ready", 503, "{\"status\":\"down\",\"because\":\"shard \\\"0\\\" has\\nno leader\"}\n");
    assertPage("/health", 200, "{\"status\":\"up\"}\n");
  }

  @Test
  void theIndexListsThePagesAndOtherPathsAreNotFound() throws Exception {
    assertTrue(get("/").body().contains("/ready"));
    for (String path : new String[] {"/metricsx", "/metrics/", "/favicon.ico", "/../etc"}) {
      assertEquals(404, get(path).statusCode(), path);
    }
  }

  @Test
  void onlyGetAndHeadAreAllowed() throws Exception {
    HttpRequest post = request("/metrics").POST(BodyPublishers.ofString("x")).build();
    HttpResponse<String> response = client.send(post, BodyHandlers.ofString());
    assertEquals(405, response.statusCode());
    assertEquals(Optional.of("GET, HEAD"), response.headers().firstValue("Allow"));
  }

  @Test
  void thePlaygroundReturnsNosniffJsonAndRefusesOtherOrigins() throws Exception {
    String row = "{\"keyspace\":\"eventual\",\"verb\":\"put\",\"key\":\"<b>\"}";
    HttpRequest.Builder put =
        request("/api/playground")
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(row));
    HttpResponse<String> response = client.send(put.build(), BodyHandlers.ofString());
    assertEquals(200, response.statusCode(), response.body());
    assertTrue(response.body().contains("\"superseded\":false"), response.body());
    assertEquals(Optional.of("application/json"), response.headers().firstValue("Content-Type"));
    assertEquals(Optional.of("nosniff"), response.headers().firstValue("X-Content-Type-Options"));
    HttpRequest foreign = put.header("Origin", "http://other.example").build();
    assertEquals(403, client.send(foreign, BodyHandlers.ofString()).statusCode());
  }

  @Test
  void aPageThatThrowsReturns500() throws Exception {
    AdminPages broken =
        new AdminPages(
            () -> {
              throw new IllegalStateException("broken");
            },
            Optional::empty,
            Optional::empty,
            new CanStopRoute("n1", nodes -> new CompletableFuture<>()),
            new Playgrounds().restricted(console()),
            ring(),
            console(),
            Playgrounds.off(),
            new Playgrounds().api());
    try (AdminHttp other = AdminHttp.start(ANY_PORT, 1, LIMITS, Optional.empty(), broken)) {
      URI uri = URI.create("http://127.0.0.1:" + other.port() + "/metrics");
      var response = client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
      assertEquals(500, response.statusCode());
    }
  }

  @Test
  void aPortInUseIsReportedWithItsFlag() {
    HostPort taken = new HostPort("127.0.0.1", admin.port());
    var refusal =
        assertThrows(
            ConfigException.class,
            () -> AdminHttp.start(taken, 1, LIMITS, Optional.empty(), pages).close());
    String message = String.valueOf(refusal.getMessage());
    assertTrue(message.contains("health and metrics cannot listen on " + taken), message);
    assertTrue(message.contains("--admin-port="), message);
  }

  @Test
  void aBrowserGetsTheConsoleAndOthersTheIndex() throws Exception {
    String browser = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";
    HttpRequest request = request("/").header("Accept", browser).build();
    HttpResponse<String> page = client.send(request, BodyHandlers.ofString());
    assertTrue(page.body().startsWith("<!doctype html>"), page.body());
    assertEquals(get("/console").body(), page.body());
    assertEquals(
        Optional.of("text/html; charset=utf-8"), page.headers().firstValue("Content-Type"));
    String policy = page.headers().firstValue("Content-Security-Policy").orElse("");
    assertTrue(policy.contains("default-src 'none'; script-src 'self'"), policy);
    assertTrue(get("/").body().startsWith("Capstan node"));
  }

  @Test
  void waitingForAPeerBlocksNoThread() throws Exception {
    List<CompletableFuture<HttpResponse<String>>> waiting = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      waiting.add(client.sendAsync(request("/api/cluster").build(), BodyHandlers.ofString()));
    }
    assertPage("/health", 200, "{\"status\":\"up\"}\n");
    other.complete(GetNodeStatusResponse.newBuilder().setReady(true).build());
    for (CompletableFuture<HttpResponse<String>> each : waiting) {
      assertEquals(200, each.get().statusCode());
      assertTrue(each.get().body().startsWith("{\"cluster_id\":\"demo\""), each.get().body());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void probesAreAnsweredWhileConnectionsAndPagesStall(boolean secure, @TempDir Path directory)
      throws Exception {
    Optional<SSLContext> tls =
        secure ? Optional.of(RawClients.selfSigned(directory)) : Optional.empty();
    CompletableFuture<String> metrics = new CompletableFuture<>();
    AdminPages stuck =
        new AdminPages(
            metrics::join,
            Optional::empty,
            Optional::empty,
            new CanStopRoute("n1", nodes -> new CompletableFuture<>()),
            new Playgrounds().restricted(console()),
            ring(),
            console(),
            Playgrounds.on(),
            new Playgrounds().api());
    try (AdminHttp server = AdminHttp.start(ANY_PORT, 1, LIMITS, tls.map(ServerTls::new), stuck);
        RawClients clients = new RawClients()) {
      stall(clients, server.port(), tls);
      Await.until("the page thread is stuck", () -> metrics.getNumberOfDependents() > 0);

      for (String probe : List.of("/health", "/ready")) {
        String response =
            RawClients.rest(clients.send(server.port(), tls, "GET " + probe + " HTTP/1.0\r\n\r\n"));
        assertTrue(response.startsWith("HTTP/1.1 200"), response);
      }
    } finally {
      metrics.complete("");
    }
  }

  private static void stall(RawClients clients, int port, Optional<SSLContext> tls)
      throws IOException {
    String halfHandshake = "\026\003\001\001\000\001";
    for (int i = 0; i < 300; i++) {
      clients.send(port, Optional.empty(), "");
      clients.send(port, Optional.empty(), tls.isPresent() ? halfHandshake : "GE");
    }
    for (int i = 0; i < 4; i++) {
      clients.send(port, tls, "GET /health HTTP/1.1\r\nHo");
      clients.send(port, tls, "POST /api/playground HTTP/1.1\r\nContent-Length: 9\r\n\r\n{");
      clients.send(port, tls, "GET /api/cluster HTTP/1.1\r\n\r\n");
      clients.send(port, tls, "GET /metrics HTTP/1.1\r\n\r\n");
    }
  }

  @Test
  void anOversizedBodyIsRefusedWithTheLimit() throws Exception {
    HttpRequest post =
        request("/api/playground")
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString("x".repeat(1 << 20)))
            .build();
    String body = client.send(post, BodyHandlers.ofString()).body();
    assertTrue(body.contains("more than 65536 bytes"), body);
  }

  private static RingApi ring() {
    var unformed = new ClusterState(ClusterMetadata.getDefaultInstance());
    return new RingApi(
        "n1", () -> unformed, node -> new CompletableFuture<>(), Runnable::run, () -> 0);
  }

  private ConsoleApi console() {
    ClusterState two =
        new ClusterState(
            ClusterMetadata.newBuilder()
                .setClusterId("demo")
                .addNodes(Node.newBuilder().setId("n1"))
                .addNodes(Node.newBuilder().setId("n2"))
                .build());
    return new ConsoleApi(
        "n1",
        () -> two,
        (node, request) ->
            node.equals("n1")
                ? CompletableFuture.completedFuture(GetNodeStatusResponse.getDefaultInstance())
                : other,
        Runnable::run,
        Ticker.system(),
        InstantSource.system());
  }

  private void assertPage(String path, int status, String body) throws Exception {
    HttpResponse<String> response = get(path);
    assertEquals(status, response.statusCode());
    assertEquals(body, response.body());
    assertEquals(Optional.of("application/json"), response.headers().firstValue("Content-Type"));
  }

  private HttpResponse<String> get(String path) throws IOException, InterruptedException {
    return client.send(request(path).build(), BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + admin.port() + path));
  }

  @Test
  void headAnswersLikeGetWithoutABody() throws Exception {
    try (RawClients clients = new RawClients()) {
      for (String path : List.of("/", "/health", "/ready", "/metrics", "/console", "/absent")) {
        HttpResponse<String> get = get(path);
        String head =
            RawClients.rest(
                clients.send(
                    get.uri().getPort(), Optional.empty(), "HEAD " + path + " HTTP/1.0\r\n\r\n"));
        assertTrue(head.startsWith("HTTP/1.1 " + get.statusCode()), head);
        assertTrue(
            head.contains(
                "Content-Length: " + get.headers().firstValue("Content-Length").orElseThrow()),
            head);
        assertTrue(head.endsWith("\r\n\r\n"), head);
      }
    }
  }
}
