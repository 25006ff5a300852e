package io.capstan.server.frontend.console;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.server.config.HostPort;
import io.capstan.server.config.Listener;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.frontend.console.playground.Playground;
import io.capstan.server.frontend.console.playground.PostRequest;
import io.capstan.server.frontend.console.playground.Reply;
import io.capstan.server.frontend.http.FairExecutor;
import io.capstan.server.frontend.http.HeaderDecision;
import io.capstan.server.frontend.http.HttpLimits;
import io.capstan.server.frontend.http.HttpServer;
import io.capstan.server.frontend.http.ServerTls;
import io.capstan.server.frontend.http.WebRequest;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.RestApi;
import io.capstan.server.observability.metrics.ClientRequest;
import io.capstan.server.scheduling.ThreadCounts;
import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP server for health, readiness, metrics, the web console and the HTTP API.
 *
 * <ul>
 *   <li>{@code GET /}: a list of endpoints, or the console for a browser
 *   <li>{@code GET /metrics}: metrics in the Prometheus text format
 *   <li>{@code GET /health}: 200 while the process makes progress, 503 if it should be restarted
 *   <li>{@code GET /ready}: 200 if the node should receive requests, otherwise 503 with the reason
 *   <li>{@code GET /can-stop}: 200 if the cluster can do without the node; see {@link CanStopRoute}
 *   <li>{@code GET /console}: the web console, with its static files under that path
 *   <li>{@code GET /api/...}: the console's data as JSON; see {@link ConsoleApi}, {@link
 *       RestrictedApi} and {@link RingApi}
 *   <li>{@code POST /api/playground...}: the console's actions; see {@code Playground}
 *   <li>{@code /v1/...}: the HTTP API; see {@link RestApi}
 * </ul>
 *
 * <p>Health and readiness return JSON: {@code {"status":"up"}} or {@code
 * {"status":"down","because":"..."}}. Neither waits for the threads that render other pages or
 * serve the data port.
 *
 * <p>Thread safety: safe for concurrent use.
 */
public final class AdminHttp implements AutoCloseable {
  private static final long PAGE_BYTES_MAX = 16 << 20;
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration SEND_TIMEOUT = Duration.ofSeconds(30);

  /** Longer than the 60 seconds for which load balancers commonly reuse an idle connection. */
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(75);

  private static final String TEXT = "text/plain; charset=utf-8";
  private static final String PROMETHEUS = "text/plain; version=0.0.4; charset=utf-8";
  private static final String JSON = "application/json";

  /** Lets the console load resources only from this server, and forbids framing it. */
  private static final String CONTENT_SECURITY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  private static final String INDEX =
      """
      Capstan node
        /metrics  for Prometheus
        /health   is the process alive?
        /ready    should it get requests?
        /can-stop can the cluster do without it?
        /console  the cluster, in a browser
        /v1/openapi.json  the HTTP API, if http-api=true
      """;

  private final AdminPages pages;
  private final FairExecutor pageThreads;
  // The readiness check takes locks of the Raft groups, so it cannot run on the event loop.
  private final FairExecutor readinessThread = new FairExecutor("capstan-admin-ready", 1);
  private final HttpServer server;
  private volatile int port;
  private volatile boolean draining;

  private AdminHttp(int requests, HttpLimits limits, Optional<ServerTls> tls, AdminPages pages) {
    this.pages = pages;
    this.pageThreads = new FairExecutor("capstan-admin", requests);
    this.server =
        new HttpServer(
            "capstan-admin",
            ThreadCounts.ofThisMachine().gatewayLoops(),
            tls,
            limits,
            new Router());
  }

  /** Returns the limits of the admin port. */
  public static HttpLimits limits(ServerConfig config) {
    boolean servesRows = config.http().api() || config.console().playground();
    return new HttpLimits(
        config.http().connections(),
        RestApi.BODY_BYTES_MAX,
        servesRows ? config.http().memoryBytes() : PAGE_BYTES_MAX,
        REQUEST_TIMEOUT,
        config.timeouts().requestDeadlineMax().plus(SEND_TIMEOUT),
        IDLE_TIMEOUT);
  }

  /**
   * Starts the server.
   *
   * @param address the address to bind; port 0 selects a free port
   * @param requests the number of requests served concurrently, not counting probes and the HTTP
   *     API; further ones are queued
   * @param tls the TLS context, or empty for plain HTTP
   * @throws io.capstan.server.config.ConfigException if the address cannot be bound
   */
  public static AdminHttp start(
      HostPort address,
      int requests,
      HttpLimits limits,
      Optional<ServerTls> tls,
      AdminPages pages) {
    AdminHttp admin = new AdminHttp(requests, limits, tls, pages);
    try {
      admin.port = admin.server.listen(new InetSocketAddress(address.host(), address.port()));
      return admin;
    } catch (IOException e) {
      admin.close();
      throw Listener.ADMIN.cannotListen(address, e);
    }
  }

  public int port() {
    return port;
  }

  /**
   * Refuses new API requests, ends the watches and waits for the requests in flight. The node stays
   * live, but is no longer ready. Returns false if the timeout passes first.
   */
  public boolean drain(Duration timeout) {
    draining = true;
    pages.api().stopAdmitting();
    return server.drain(timeout);
  }

  @Override
  public void close() {
    server.close();
    pages.api().close();
    pageThreads.close();
    readinessThread.close();
  }

  private final class Router implements HttpServer.Handler {
    @Override
    public ClientRequest count(String method, String rawPath) {
      return RestApi.owns(rawPath)
          ? pages.api().count(rawPath)
          : pages.playground().count(method, rawPath);
    }

    @Override
    public HeaderDecision admit(WebRequest head) {
      if (RestApi.owns(head.rawPath())) {
        return pages.api().admit(head);
      }
      Playground playground = pages.playground();
      return playground
          .admitRelayed(head)
          .orElseGet(() -> new HeaderDecision.Accepted(playground.bodyBytesMax(), this));
    }

    @Override
    public WebResponse reject(WebRequest head, int status, String message) {
      return RestApi.owns(head.rawPath())
          ? RestApi.reject(status, message)
          : HttpServer.Handler.super.reject(head, status, message);
    }

    @Override
    public CompletableFuture<WebResponse> handle(WebRequest request) {
      return servePage(request);
    }
  }

  private CompletableFuture<WebResponse> servePage(WebRequest request) {
    String client = request.address();
    boolean acceptsPost = pages.playground().takes(request.path());
    if (acceptsPost && request.method().equals("POST")) {
      return pageThreads.submit(client, () -> post(request));
    }
    // Netty omits the body of a response to HEAD.
    if (!request.method().equals("GET") && !request.method().equals("HEAD")) {
      return completedFuture(
          response(405, TEXT, "Only GET and HEAD are served here.\n")
              .withHeader("Allow", acceptsPost ? "GET, HEAD, POST" : "GET, HEAD"));
    }
    return switch (request.path()) {
      case "/health" -> status(pages.notLive().get());
      case "/ready" -> readinessThread.submit(client, () -> status(notReady()));
      case "/can-stop" ->
          pages.canStop().get(request.query()).thenApply(AdminHttp::reply).toCompletableFuture();
      default -> pageThreads.submit(client, () -> get(request));
    };
  }

  private Optional<String> notReady() {
    return draining ? Optional.of("the node is stopping") : pages.notReady().get();
  }

  private CompletionStage<WebResponse> get(WebRequest request) {
    String path = request.path();
    return pages
        .console()
        .get(path)
        .map(json -> json.thenApply(text -> response(200, JSON, text)))
        .or(() -> pages.restricted().get(request))
        .or(() -> pages.ring().get(request).map(reply -> reply.thenApply(AdminHttp::reply)))
        .or(() -> pages.playground().get(path).map(reply -> reply.thenApply(AdminHttp::reply)))
        .orElseGet(() -> completedFuture(page(request)));
  }

  private CompletionStage<WebResponse> post(WebRequest request) {
    PostRequest posted =
        new PostRequest(
            request.path(),
            request.header("Content-Type"),
            request.header("Host"),
            request.header("Origin"),
            request.header("Authorization"),
            request.address(),
            request.body());
    return pages
        .playground()
        .post(posted, request.counted(), request.memory()::tryAdd)
        .thenApply(AdminHttp::reply);
  }

  private WebResponse page(WebRequest request) {
    return switch (request.path()) {
      case "/" -> wantsHtml(request) ? file(ConsoleFiles.page()) : response(200, TEXT, INDEX);
      case "/metrics" -> response(200, PROMETHEUS, pages.metrics().get());
      default ->
          ConsoleFiles.at(request.path())
              .map(AdminHttp::file)
              .orElseGet(() -> response(404, TEXT, "Not found. See / for the available pages.\n"));
    };
  }

  private static boolean wantsHtml(WebRequest request) {
    return request.headerValues("Accept").stream().anyMatch(types -> types.contains("text/html"));
  }

  private static CompletableFuture<WebResponse> status(Optional<String> problem) {
    return completedFuture(
        problem
            .map(reason -> response(503, JSON, probeBody("down", reason)))
            .orElseGet(() -> response(200, JSON, probeBody("up", null))));
  }

  private static WebResponse file(ConsoleFiles.File file) {
    return response(200, file.contentType(), file.text());
  }

  private static WebResponse reply(Reply reply) {
    return response(reply.status(), JSON, reply.json());
  }

  private static WebResponse response(int status, String contentType, String text) {
    Map<String, String> headers =
        Map.of(
            "Content-Type", contentType,
            "Cache-Control", "no-cache",
            "Vary", "Accept",
            "Content-Security-Policy", CONTENT_SECURITY,
            "X-Content-Type-Options", "nosniff");
    return new WebResponse(status, headers, ByteString.copyFromUtf8(text));
  }

  private static String probeBody(String status, @Nullable String reason) {
    return JsonWriter.text(json -> json.field("status", status).optional("because", reason)) + "\n";
  }
}
