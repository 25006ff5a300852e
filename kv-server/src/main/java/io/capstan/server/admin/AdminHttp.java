package io.capstan.server.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.capstan.runtime.Threads;
import io.capstan.server.admin.playground.PostRequest;
import io.capstan.server.admin.playground.Reply;
import io.capstan.server.config.HostPort;
import io.capstan.server.config.Listener;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP server for health, readiness, metrics and the web console.
 *
 * <ul>
 *   <li>{@code GET /}: a list of endpoints, or the console for a browser
 *   <li>{@code GET /metrics}: metrics in the Prometheus text format
 *   <li>{@code GET /health}: 200 while the process makes progress, 503 if it should be restarted
 *   <li>{@code GET /ready}: 200 if the node should receive requests, otherwise 503 with the reason
 *   <li>{@code GET /console}: the web console, with its static files under that path
 *   <li>{@code GET /api/...}: the console's data as JSON; see {@link ConsoleApi}
 *   <li>{@code POST /api/playground...}: the console's actions; see {@code Playground}
 * </ul>
 *
 * <p>Health and readiness return JSON: {@code {"status":"up"}} or {@code
 * {"status":"down","because":"..."}}. The server has its own threads, so it responds even when the
 * event loops are busy.
 *
 * <p>Thread safety: safe for concurrent use.
 */
public final class AdminHttp implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AdminHttp.class);
  private static final int BACKLOG = 16;

  /**
   * The timeout for receiving a request, in seconds. With TLS, an idle connection would otherwise
   * hold a thread. The JDK reads the property when the first server is created.
   */
  private static final String REQUEST_SECONDS = "10";

  static {
    System.setProperty("sun.net.httpserver.maxReqTime", REQUEST_SECONDS);
  }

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
        /console  the cluster, in a browser
      """;

  private record Page(int status, String contentType, String text) {
    static Page of(ConsoleFiles.File file) {
      return new Page(200, file.contentType(), file.text());
    }

    static Page of(Reply reply) {
      return new Page(reply.status(), JSON, reply.json());
    }
  }

  private static final Page UNKNOWN =
      new Page(404, TEXT, "Not found. See / for the available pages.\n");

  private final HttpServer server;
  private final ExecutorService threads;
  private final AdminPages pages;

  private AdminHttp(HttpServer server, ExecutorService threads, AdminPages pages) {
    this.server = server;
    this.threads = threads;
    this.pages = pages;
  }

  /**
   * Starts the server.
   *
   * @param address the address to bind; port 0 selects a free port
   * @param requests the number of requests served concurrently; further ones are queued
   * @param tls the TLS context, or empty for plain HTTP
   * @throws io.capstan.server.config.ConfigException if the address cannot be bound
   */
  public static AdminHttp start(
      HostPort address, int requests, Optional<SSLContext> tls, AdminPages pages) {
    HttpServer server = bind(address, tls);
    AdminHttp admin = new AdminHttp(server, Threads.fixed("capstan-admin", requests), pages);
    server.setExecutor(admin.threads);
    server.createContext("/", admin::handle);
    server.start();
    return admin;
  }

  public int port() {
    return server.getAddress().getPort();
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }

  private static HttpServer bind(HostPort address, Optional<SSLContext> tls) {
    InetSocketAddress socket = new InetSocketAddress(address.host(), address.port());
    try {
      if (tls.isEmpty()) {
        return HttpServer.create(socket, BACKLOG);
      }
      HttpsServer server = HttpsServer.create(socket, BACKLOG);
      server.setHttpsConfigurator(new HttpsConfigurator(tls.get()));
      return server;
    } catch (IOException e) {
      throw Listener.ADMIN.cannotListen(address, e);
    }
  }

  private void handle(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    boolean acceptsPost = pages.playground().takes(path);
    if (acceptsPost && exchange.getRequestMethod().equals("POST")) {
      sendLater(exchange, pages.playground().post(posted(exchange)).thenApply(Page::of));
      return;
    }
    if (!exchange.getRequestMethod().equals("GET")) {
      exchange.getResponseHeaders().set("Allow", acceptsPost ? "GET, POST" : "GET");
      send(exchange, new Page(405, TEXT, "Only GET is served here.\n"));
      return;
    }
    try {
      Optional<CompletionStage<Page>> json = json(path);
      if (json.isPresent()) {
        sendLater(exchange, json.get());
      } else {
        send(exchange, page(path, wantsHtml(exchange)));
      }
    } catch (RuntimeException e) {
      send(exchange, failed(path, e));
    }
  }

  private Optional<CompletionStage<Page>> json(String path) {
    return pages
        .console()
        .get(path)
        .map(json -> json.thenApply(text -> new Page(200, JSON, text)))
        .or(() -> pages.playground().get(path).map(reply -> reply.thenApply(Page::of)));
  }

  private static PostRequest posted(HttpExchange exchange) throws IOException {
    Headers headers = exchange.getRequestHeaders();
    return new PostRequest(
        exchange.getRequestURI().getPath(),
        headers.getOrDefault("Content-Type", List.of("")).get(0),
        headers.getOrDefault("Host", List.of("")).get(0),
        headers.getOrDefault("Origin", List.of("")).get(0),
        headers.getOrDefault("Authorization", List.of("")).get(0),
        exchange.getRemoteAddress().getAddress().getHostAddress(),
        ByteString.copyFrom(exchange.getRequestBody().readNBytes(PostRequest.BODY_MAX + 1)));
  }

  /** Responds asynchronously, so that waiting for other nodes does not block health checks. */
  private void sendLater(HttpExchange exchange, CompletionStage<Page> pending) {
    var unused =
        pending
            .handle(
                (page, failure) ->
                    failure == null ? page : failed(exchange.getRequestURI().getPath(), failure))
            .thenAcceptAsync(
                page -> {
                  try {
                    send(exchange, page);
                  } catch (IOException e) {
                    LOG.debug("The client disconnected before the response was sent", e);
                  }
                },
                threads);
  }

  private static Page failed(String path, Throwable failure) {
    LOG.error("Failed to render page {}", path, failure);
    return new Page(500, TEXT, "Internal error. See the server log for details.\n");
  }

  private static boolean wantsHtml(HttpExchange exchange) {
    return exchange.getRequestHeaders().getOrDefault("Accept", List.of()).stream()
        .anyMatch(types -> types.contains("text/html"));
  }

  private Page page(String path, boolean html) {
    return switch (path) {
      case "/" -> html ? Page.of(ConsoleFiles.page()) : new Page(200, TEXT, INDEX);
      case "/metrics" -> new Page(200, PROMETHEUS, pages.metrics().get());
      case "/health" -> status(pages.notLive().get());
      case "/ready" -> status(pages.notReady().get());
      default -> ConsoleFiles.at(path).map(Page::of).orElse(UNKNOWN);
    };
  }

  private static Page status(Optional<String> problem) {
    return problem
        .map(reason -> new Page(503, JSON, JsonStatus.down(reason)))
        .orElseGet(() -> new Page(200, JSON, JsonStatus.UP));
  }

  private static void send(HttpExchange exchange, Page page) throws IOException {
    try (exchange) {
      byte[] body = page.text().getBytes(UTF_8);
      Headers headers = exchange.getResponseHeaders();
      headers.set("Content-Type", page.contentType());
      headers.set("Cache-Control", "no-cache");
      headers.set("Vary", "Accept");
      headers.set("Content-Security-Policy", CONTENT_SECURITY);
      headers.set("X-Content-Type-Options", "nosniff");
      exchange.sendResponseHeaders(page.status(), body.length);
      exchange.getResponseBody().write(body);
    }
  }
}
