package io.capstan.server.frontend.console.playground;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.runtime.Futures;
import io.capstan.server.config.HostPort;
import io.capstan.server.frontend.http.WebRequest;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.RestApi;
import io.capstan.server.frontend.rest.call.Errors;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * A proxy for the console's requests to other nodes and to the fault controller, which the
 * browser's same-origin policy prevents it from calling directly. Thread-safe.
 */
final class ConsoleProxy {
  /** The HTTP timeout, which is longer than a node's deadline for a playground request. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** The timeout of a relayed request that sets none, so that a refusal arrives in time. */
  private static final String DEFAULT_TIMEOUT = "&timeout=3s";

  /** The end-to-end headers of the HTTP API, in both directions. */
  private static final Pattern RELAYED_HEADER =
      Pattern.compile(
          "(?i)capstan-.*|if-.*|content-(type|encoding|range)|authorization|idempotency-key|etag"
              + "|allow|retry-after|www-authenticate");

  private final Optional<SSLContext> tls;
  private final Executor workers;
  private @Nullable HttpClient http;

  /** Creates the proxy. {@code tls} is for the nodes' admin ports, or empty for plain HTTP. */
  ConsoleProxy(Optional<SSLContext> tls, Executor workers) {
    this.tls = tls;
    this.workers = workers;
  }

  /** Returns the HTTP client, which is created lazily because it starts a thread. */
  private synchronized HttpClient http() {
    HttpClient client = http;
    if (client == null) {
      HttpClient.Builder builder =
          HttpClient.newBuilder()
              .version(HttpClient.Version.HTTP_1_1)
              .proxy(HttpClient.Builder.NO_PROXY)
              .connectTimeout(TIMEOUT)
              .executor(workers);
      tls.ifPresent(builder::sslContext);
      client = builder.build();
      http = client;
    }
    return client;
  }

  /** Forwards a row request to another node. */
  CompletionStage<Reply> ask(String node, HostPort address, PostRequest posted) {
    HttpRequest.Builder request =
        request(tls.isPresent() ? "https" : "http", address, Playground.ROWS)
            .header("Content-Type", posted.contentType())
            .POST(BodyPublishers.ofByteArray(posted.body().toByteArray()));
    if (!posted.authorization().isEmpty()) {
      request.header("Authorization", posted.authorization());
    }
    return send(node, request);
  }

  /** Relays a request to the playground's part of another node's HTTP API. Never fails. */
  CompletableFuture<WebResponse> relay(
      String node, HostPort address, String path, WebRequest request) {
    CompletionStage<WebResponse> relayed =
        CompletableFuture.supplyAsync(() -> outbound(address, path, request), workers)
            .thenCompose(outbound ->
                http()
                    .sendAsync(outbound, BodyHandlers.ofByteArray())
                    .exceptionally(failure -> {
                      throw toError(node, failure);
                    }))
            .thenApply(ConsoleProxy::inbound);
    return request
        .memory()
        .holdUntil(relayed)
        .exceptionally(failure -> Errors.of(failure, request.method().equals("GET")))
        .thenApply(response -> response.withHeaders(RestApi.INERT))
        .toCompletableFuture();
  }

  private HttpRequest outbound(HostPort address, String path, WebRequest request) {
    // Covers the copy of the request's value, or the response's value and its copy.
    if (!request.memory().tryAdd(2L * Limits.VALUE_BYTES_MAX)) {
      throw Errors.memoryExhausted();
    }
    String timeout = ("&" + request.query()).contains("&timeout=") ? "" : DEFAULT_TIMEOUT;
    String target = RestApi.PLAYGROUND + path + "?" + request.query() + timeout;
    try {
      HttpRequest.Builder outbound =
          request(tls.isPresent() ? "https" : "http", address, target)
              .method(request.method(), BodyPublishers.ofByteArray(request.body().toByteArray()));
      copyHeaders(request.headers(), outbound::header);
      return outbound.build();
    } catch (IllegalArgumentException e) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "the request cannot be relayed; percent-encode its key");
    }
  }

  private static WebResponse inbound(HttpResponse<byte[]> answer) {
    Map<String, String> headers = new HashMap<>();
    copyHeaders(answer.headers().map(), headers::put);
    return new WebResponse(answer.statusCode(), headers, ByteString.copyFrom(answer.body()));
  }

  private static void copyHeaders(Map<String, List<String>> from, BiConsumer<String, String> to) {
    from.forEach((name, values) -> {
      if (RELAYED_HEADER.matcher(name).matches()) {
        values.forEach(value -> to.accept(name, value));
      }
    });
  }

  /** Fetches the state of the links from the fault controller. */
  CompletionStage<Reply> links(HostPort address) {
    return send("the link controller", request("http", address, "/").GET());
  }

  /** Sends a command to the fault controller. */
  CompletionStage<Reply> change(HostPort address, String path) {
    return send(
        "the link controller", request("http", address, path).POST(BodyPublishers.noBody()));
  }

  /** Converts an HTTP failure to an error, which is definite only if the connection failed. */
  private static CapstanException toError(String target, Throwable failure) {
    Throwable cause = Futures.unwrap(failure);
    boolean connected = !(cause instanceof ConnectException);
    return CapstanException.of(
        connected ? Failure.DEADLINE_EXCEEDED : Failure.UNAVAILABLE,
        target + (connected ? " did not respond in time" : " cannot be reached"));
  }

  private static HttpRequest.Builder request(String scheme, HostPort address, String path) {
    URI uri = URI.create(scheme + "://" + address + path);
    if (uri.getHost() == null) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "the playground cannot use the host name %s; configure an IP address, or a name of letters, digits, '-' and '.'"
              .formatted(address.host()));
    }
    return HttpRequest.newBuilder(uri).timeout(TIMEOUT);
  }

  private CompletionStage<Reply> send(String target, HttpRequest.Builder request) {
    return http()
        .sendAsync(request.build(), BodyHandlers.ofString(UTF_8))
        .handle((answer, failure) -> {
          if (failure != null) {
            throw toError(target, failure);
          }
          return new Reply(answer.statusCode(), answer.body());
        });
  }
}
