package io.capstan.etcd.json;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.etcd.auth.EtcdCallers;
import io.capstan.etcd.store.EtcdError;
import io.capstan.etcd.store.EtcdOutcomes;
import io.capstan.server.frontend.http.HeaderDecision;
import io.capstan.server.frontend.http.HttpServer;
import io.capstan.server.frontend.http.WebRequest;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.observability.metrics.ClientRequest;
import io.capstan.server.observability.metrics.FrontEnd;
import io.capstan.server.security.Caller;
import io.capstan.server.transport.AnonymousCalls;
import io.capstan.server.transport.budget.GrpcMemory;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** The handler of HTTP requests to the etcd port. It calls the gRPC services in this process. */
public final class JsonGateway implements HttpServer.Handler {
  /** The largest request of 1.5 MiB in base64, with room for names and white space. */
  private static final int BODY_BYTES_MAX = 3 << 20;

  /** The limit for calls that stay open, whose bodies would otherwise occupy the shared budget. */
  private static final int LONG_LIVED_BODY_BYTES_MAX = 16 << 10;

  private static final Set<String> LONG_LIVED = Set.of("Watch", "Observe", "Lock");

  private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
  private final EtcdCallers callers;
  private final EtcdOutcomes outcomes;
  private final Probes probes;
  private final GrpcMemory memory;
  private final Supplier<Executor> eventLoop;

  /**
   * Creates a gateway to services that are not behind {@code callers}, which it consults itself.
   */
  public JsonGateway(
      List<ServerServiceDefinition> services,
      EtcdCallers callers,
      EtcdOutcomes outcomes,
      Probes probes,
      GrpcMemory memory,
      Supplier<Executor> eventLoop) {
    for (ServerServiceDefinition service : services) {
      service
          .getMethods()
          .forEach(method -> methods.put(method.getMethodDescriptor().getBareMethodName(), method));
    }
    this.callers = callers;
    this.outcomes = outcomes;
    this.probes = probes;
    this.memory = memory;
    this.eventLoop = eventLoop;
  }

  @Override
  public ClientRequest count(String method, String rawPath) {
    return Routes.method(rawPath)
        .map(name -> outcomes.begin(FrontEnd.ETCD_JSON, name))
        .orElse(ClientRequest.UNCOUNTED);
  }

  @Override
  public HeaderDecision admit(WebRequest head) {
    Optional<String> name = Routes.method(head.rawPath());
    if (name.isEmpty()) {
      return new HeaderDecision.Accepted(0, this);
    }
    if (!head.method().equals("POST")) {
      return new HeaderDecision.Refused(wrongMethod("POST"));
    }
    if (probes.isStopping()) {
      return new HeaderDecision.Refused(JsonResponses.error(JsonResponses.STOPPED));
    }
    try {
      refuseBrowsers(head);
      return admit(head, name.get());
    } catch (StatusRuntimeException | CapstanException refusal) {
      return new HeaderDecision.Refused(JsonResponses.error(EtcdError.of(refusal)));
    }
  }

  private HeaderDecision admit(WebRequest head, String name) {
    ServerMethodDefinition<?, ?> method = methods.get(name);
    if (method == null) {
      throw Status.UNIMPLEMENTED
          .withDescription("capstan: the etcd API has no " + name)
          .asRuntimeException();
    }
    String fullName = method.getMethodDescriptor().getFullMethodName();
    Caller caller = callers.caller(fullName, token(head), head.certificates(), head.address());
    int limit = bodyLimit(caller, name);
    return new HeaderDecision.Accepted(
        limit,
        request ->
            request.body().size() > limit
                ? completedFuture(JsonResponses.error(EtcdError.REQUEST_TOO_LARGE.status()))
                : new JsonCall<>(method, caller, memory.openStream(), eventLoop.get())
                    .start(metadata(request), request.body()));
  }

  private static int bodyLimit(Caller caller, String method) {
    if (caller.proof() == Caller.Proof.NONE) {
      return AnonymousCalls.REQUEST_BYTES_MAX;
    }
    return LONG_LIVED.contains(method) ? LONG_LIVED_BODY_BYTES_MAX : BODY_BYTES_MAX;
  }

  /**
   * Refuses requests that a web page caused. Browsers send Origin with every POST, even to the
   * page's own origin, so this also covers DNS rebinding. The content type proves nothing, because
   * etcd's clients send any.
   */
  private static void refuseBrowsers(WebRequest head) {
    if (!head.headerValues("Origin").isEmpty() || !head.headerValues("Sec-Fetch-Site").isEmpty()) {
      throw Status.PERMISSION_DENIED
          .withDescription(
              "capstan: web pages may not use the etcd API; send no Origin or Sec-Fetch-Site header")
          .asRuntimeException();
    }
  }

  private static String token(WebRequest head) {
    String token = head.header("Grpc-Metadata-Token");
    return token.isEmpty() ? head.header("Authorization") : token;
  }

  /** Passes on the header with which a client asks a node without a leader to fail at once. */
  private static Metadata metadata(WebRequest request) {
    Metadata metadata = new Metadata();
    if (request.header("Grpc-Metadata-Hasleader").equals("true")) {
      metadata.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    }
    return metadata;
  }

  /** Serves the paths that are not gRPC methods. */
  @Override
  public CompletableFuture<WebResponse> handle(WebRequest request) {
    boolean reads = request.method().equals("GET") || request.method().equals("HEAD");
    return completedFuture(
        probes
            .get(request.rawPath(), request.query())
            .map(page -> reads ? page : wrongMethod("GET, HEAD"))
            .orElseGet(() ->
                WebResponse.text(
                    404,
                    "Not found. This port serves /v3/..., /version, /health, /livez and /readyz."
                        + " Metrics are on the admin port.\n")));
  }

  @Override
  public boolean waitsIndefinitely(WebRequest request) {
    return Routes.method(request.rawPath())
        .filter(Set.of("Lock", "Campaign", "Observe")::contains)
        .isPresent();
  }

  @Override
  public WebResponse reject(WebRequest head, int status, String message) {
    Status error =
        status == 429
            ? EtcdError.TOO_MANY_REQUESTS.status()
            : (status < 500 ? Status.INVALID_ARGUMENT : Status.INTERNAL)
                .withDescription("capstan: " + message);
    return new WebResponse(status, JsonResponses.HEADERS, JsonResponses.error(error).body());
  }

  private static WebResponse wrongMethod(String allowed) {
    return WebResponse.text(405, "Method Not Allowed\n").withHeader("Allow", allowed);
  }
}
