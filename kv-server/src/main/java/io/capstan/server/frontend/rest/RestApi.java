package io.capstan.server.frontend.rest;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.runtime.Futures;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.frontend.http.BodyStream;
import io.capstan.server.frontend.http.HeaderDecision;
import io.capstan.server.frontend.http.SameOriginGuard;
import io.capstan.server.frontend.http.WebRequest;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.Backend;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Query;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.server.frontend.rest.call.Target;
import io.capstan.server.frontend.rest.call.TruncatedKeys;
import io.capstan.server.frontend.rest.watch.EventSources;
import io.capstan.server.observability.metrics.ClientRequest;
import io.capstan.server.observability.metrics.ClientRequest.Kind;
import io.capstan.server.observability.metrics.FrontEnd;
import io.capstan.server.security.Authenticator;
import io.capstan.server.security.Caller;
import io.capstan.server.security.KeyspaceAdministration;
import io.capstan.v1.OperationHeader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The entry point of the HTTP API. A request is routed, authenticated and authorized before its
 * body is read, so only permitted requests occupy memory. Thread-safe; never blocks.
 */
public final class RestApi implements AutoCloseable {
  /** The size of the largest body, which leaves room for a full batch in Base64. */
  public static final int BODY_BYTES_MAX = 2 * Limits.FRAME_BYTES_MAX;

  /** The prefix under which the {@code playground} setting offers part of the API. */
  public static final String PLAYGROUND = "/api/playground";

  /** The headers that keep browsers and proxies from rendering, embedding or storing values. */
  public static final Map<String, String> INERT =
      Map.of(
          "Cache-Control",
          "no-store",
          "Content-Security-Policy",
          "default-src 'none'; sandbox",
          "Cross-Origin-Resource-Policy",
          "same-origin",
          "X-Content-Type-Options",
          "nosniff");

  private final ServerConfig config;
  private final Backend backend;
  private final Authenticator authenticator;
  private final SameOriginGuard sameOrigin;
  private final Handlers handlers;
  private volatile boolean stopping;

  public RestApi(ServerConfig config, Backend backend, KeyspaceAdministration keyspaces) {
    this.config = config;
    this.backend = backend;
    this.authenticator = new Authenticator(backend.access(), config.security());
    this.sameOrigin = SameOriginGuard.of(config.http().hosts());
    this.handlers = new Handlers(config.http(), keyspaces);
  }

  /** Returns true if the path belongs to the API, whether or not the API is enabled. */
  public static boolean owns(String rawPath) {
    return rawPath.equals("/v1")
        || rawPath.startsWith("/v1/")
        || rawPath.startsWith(PLAYGROUND + "/v1/");
  }

  /** Formats an error that the HTTP server has detected. */
  public static WebResponse reject(int status, String message) {
    WebResponse response =
        status == 429
            ? Errors.of(Errors.memoryExhausted(), true)
            : Errors.refusal(status, Failure.INVALID_ARGUMENT.name(), message);
    return response.withHeaders(INERT);
  }

  /** Begins a request in the metrics, for a path that the API {@link #owns}. */
  public ClientRequest count(String rawPath) {
    return backend
        .clients()
        .begin(rawPath.startsWith(PLAYGROUND) ? FrontEnd.PLAYGROUND : FrontEnd.HTTP, Kind.SHORT);
  }

  /** Decides on a request for a path that the API {@link #owns}. */
  public HeaderDecision admit(WebRequest head) {
    try {
      checkEnabled(head);
      sameOrigin.check(head);
      return route(head);
    } catch (CapstanException refusal) {
      return refused(EventSources.adapt(head, Errors.of(refusal, true)));
    }
  }

  /** Refuses all further requests. Those already admitted continue. */
  public void stopAdmitting() {
    stopping = true;
  }

  @Override
  public void close() {
    handlers.close();
  }

  private static boolean isPlayground(WebRequest request) {
    return request.rawPath().startsWith(PLAYGROUND);
  }

  private void checkEnabled(WebRequest head) {
    if (!(isPlayground(head) ? config.console().playground() : config.http().api())) {
      throw CapstanException.of(
          Failure.PERMISSION_DENIED,
          "this API is disabled on this node; enable it with %s=true"
              .formatted(isPlayground(head) ? "playground" : "http-api"));
    }
    if (stopping) {
      throw CapstanException.of(Failure.UNAVAILABLE, "this node is stopping; try another node");
    }
  }

  private HeaderDecision route(WebRequest head) {
    boolean playground = isPlayground(head);
    Target target = Target.parse(head.rawPath().substring(playground ? PLAYGROUND.length() : 0));
    List<Route> routes = Route.at(target);
    if (playground) {
      routes = routes.stream().filter(Route::isInPlayground).toList();
    }
    if (routes.isEmpty()) {
      return refused(
          Errors.refusal(
              404,
              "PATH_UNKNOWN",
              "no such path; a key is at /v1/keyspaces/KEYSPACE/keys/KEY, and /v1/openapi.json"
                  + " lists all paths"));
    }
    for (Route route : routes) {
      if (serves(route, head.method())) {
        return accept(head, route, target);
      }
    }
    return wrongMethod(routes);
  }

  /** Returns true if the route serves the method. A watch has no HEAD, because it never ends. */
  private static boolean serves(Route route, String method) {
    boolean hasHead = route.method.equals("GET") && route != Route.GET && route != Route.WATCH;
    return route.method.equals(method) || (hasHead && method.equals("HEAD"));
  }

  private static HeaderDecision wrongMethod(List<Route> routes) {
    String methods =
        routes.stream()
            .flatMap(route -> Stream.of(route.method, "HEAD").filter(name -> serves(route, name)))
            .distinct()
            .collect(Collectors.joining(", "));
    return refused(
        Errors.refusal(405, "METHOD_NOT_ALLOWED", "this path supports only " + methods)
            .withHeader("Allow", methods));
  }

  private HeaderDecision accept(WebRequest head, Route route, Target target) {
    head.counted()
        .describe(
            route.operation(), OperationHeader.newBuilder().setKeyspace(target.keyspace()).build());
    Caller caller = authorize(head, route, target);
    Query query = Query.parse(head.query(), route.parameters());
    if (route != Route.QUERY) {
      TruncatedKeys.checkEnd(target, head.rawPath(), head.query());
    }
    checkHeaders(head, route);
    if (route.bodyBytesMax() > 0 && head.hasOtherValue("Content-Encoding", "identity")) {
      return refused(
          Errors.refusal(
              415, Failure.INVALID_ARGUMENT.name(), "send the body without a Content-Encoding"));
    }
    String length = head.header("Content-Length");
    checkBody(
        route, length.isEmpty() ? 0 : Scalars.integer("Content-Length", length, 0, Long.MAX_VALUE));
    Duration timeoutMax = config.timeouts().requestDeadlineMax();
    return new HeaderDecision.Accepted(
        route.bodyBytesMax(),
        request ->
            respond(route, () -> new Call(backend, request, caller, target, query, timeoutMax)));
  }

  private static void checkHeaders(WebRequest head, Route route) {
    for (String name : route.refusedHeaders()) {
      if (!head.headerValues(name).isEmpty()) {
        throw Errors.invalid("this request does not support " + name);
      }
    }
    Errors.require(
        !(route.isUntaggedRead() && head.header("If-None-Match").equals("*")),
        "this request does not support If-None-Match: *");
  }

  private Caller authorize(WebRequest head, Route route, Target target) {
    if (route != Route.OPENAPI) {
      var unused = backend.state(); // A node that knows no users yet must not reject their tokens.
    }
    // The playground's proxy connects with its node's certificate, which must not grant access.
    Caller caller =
        authenticator.identify(
            Call.onlyHeader(head, "Authorization").orElse(""),
            isPlayground(head) ? List.of() : head.certificates(),
            head.address(),
            route.method + " " + route.template);
    if (route != Route.OPENAPI) {
      backend.access().check(caller, route.need(target.keyspace()));
    }
    return caller;
  }

  private static void checkBody(Route route, long bytes) {
    if (bytes > route.bodyBytesMax()) {
      Errors.require(
          route.bodyBytesMax() > 0,
          "this request takes no body; its query parameters are " + route.parameters());
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "the body exceeds the limit of %d bytes".formatted(route.bodyBytesMax()));
    }
  }

  private CompletableFuture<WebResponse> respond(Route route, Supplier<Call> parse) {
    CompletableFuture<WebResponse> result = new CompletableFuture<>();
    var served =
        completedFuture(parse)
            .thenApply(Supplier::get)
            .thenCompose(call -> call.request.memory().holdUntil(run(route, call, result)))
            .exceptionally(failure -> Errors.of(failure, false))
            .thenApply(response -> response.withHeaders(INERT));
    Futures.onCompletion(
        served,
        (response, failure) -> {
          if (failure != null) {
            result.completeExceptionally(failure);
          } else if (!result.complete(response)) {
            response.stream().ifPresent(BodyStream::close); // The client has left.
          }
        });
    return result;
  }

  private CompletionStage<WebResponse> run(
      Route route, Call call, CompletionStage<WebResponse> result) {
    Futures.onCompletion(result, (response, canceled) -> call.ended.complete(true));
    return completedFuture(call)
        .thenCompose(it -> dispatch(route, it))
        .exceptionally(call::failed)
        .thenApply(call::withHeaders)
        .thenApply(response -> EventSources.adapt(call.request, response));
  }

  private CompletionStage<WebResponse> dispatch(Route route, Call call) {
    checkBody(route, call.request.body().size());
    return handlers.serve(route, call);
  }

  private static HeaderDecision refused(WebResponse response) {
    return new HeaderDecision.Refused(response.withHeaders(INERT));
  }
}
