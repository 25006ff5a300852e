package io.capstan.server.frontend.console.playground;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.server.config.ConsoleConfig;
import io.capstan.server.config.HostPort;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.coordinator.gateway.LocalOperations;
import io.capstan.server.frontend.http.HeaderDecision;
import io.capstan.server.frontend.http.SameOriginGuard;
import io.capstan.server.frontend.http.WebRequest;
import io.capstan.server.frontend.rest.RestApi;
import io.capstan.server.frontend.rest.call.Backend;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.observability.metrics.ClientRequest;
import io.capstan.server.observability.metrics.ClientRequest.Kind;
import io.capstan.server.observability.metrics.FrontEnd;
import io.capstan.server.security.Authenticator;
import io.capstan.server.security.Caller;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Region;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The JSON API of the console's playground.
 *
 * <ul>
 *   <li>{@code GET /api/playground}: lists the available features
 *   <li>{@code POST /api/playground}: puts, gets or deletes a row through this node
 *   <li>{@code POST /api/playground/nodes/ID}: puts, gets or deletes a row through another node
 *   <li>{@code GET /api/playground/links}: lists the cut links
 *   <li>{@code POST /api/playground/links}: cuts or heals links
 *   <li>{@code /api/playground/nodes/ID/v1/...}: relays a request for one key to the {@link
 *       RestApi} of another node
 * </ul>
 *
 * <p>Thread safety: safe for concurrent use.
 */
public final class Playground {
  static final String ROWS = "/api/playground";

  private static final Logger LOG = LoggerFactory.getLogger(Playground.class);
  private static final String NODES = ROWS + "/nodes/";
  private static final String LINKS = ROWS + "/links";
  private static final Pattern RELAYED =
      Pattern.compile(NODES + "([^/]+)(/v1/keyspaces/[^/]+/keys/.*)");

  private final String self;
  private final ConsoleConfig config;
  private final Backend backend;
  private final boolean httpApi;
  private final Authenticator callers;
  private final SameOriginGuard sameOrigin;
  private final LegacyRowApi rows;
  private final ConsoleProxy proxy;
  private final Links links;
  private final Executor workers;

  /**
   * Creates the playground.
   *
   * @param operations validates and authorizes row requests
   * @param tls the TLS context for the admin ports, or empty for plain HTTP
   * @param workers the executor for work that may block
   */
  public Playground(
      ServerConfig config,
      Backend backend,
      LocalOperations operations,
      Optional<SSLContext> tls,
      Executor workers) {
    this.self = config.node().id();
    this.config = config.console();
    this.backend = backend;
    this.httpApi = config.http().api();
    this.callers = new Authenticator(backend.access(), config.security());
    this.sameOrigin = SameOriginGuard.of(config.http().hosts());
    this.rows = new LegacyRowApi(self, backend, operations);
    this.proxy = new ConsoleProxy(tls, workers);
    this.links =
        new Links(self, config.console().links(), proxy, backend.cluster(), backend.access());
    this.workers = workers;
  }

  /** Returns true if the path accepts POST requests. */
  public boolean takes(String path) {
    return path.equals(ROWS) || path.equals(LINKS) || path.startsWith(NODES);
  }

  /** Begins a request in the metrics. A relayed request is counted by the node that answers it. */
  public ClientRequest count(String method, String rawPath) {
    if (rawPath.startsWith(NODES)) {
      return backend.clients().begin(FrontEnd.PLAYGROUND, Kind.CARRIER);
    }
    return method.equals("POST") && rawPath.equals(ROWS)
        ? backend.clients().begin(FrontEnd.PLAYGROUND, Kind.SHORT)
        : ClientRequest.UNCOUNTED;
  }

  /** Handles a GET request, or returns empty if the path is unknown. */
  public Optional<CompletionStage<Reply>> get(String path) {
    return switch (path) {
      case ROWS -> Optional.of(CompletableFuture.completedFuture(Reply.of(this::writeFeatures)));
      case LINKS -> Optional.of(respond(ClientRequest.UNCOUNTED, links::state));
      default -> Optional.empty();
    };
  }

  /**
   * Handles a POST request. The returned stage never fails: errors become error responses.
   *
   * @param reserve reserves memory for the response, or returns false
   */
  public CompletionStage<Reply> post(
      PostRequest posted, ClientRequest counted, LongPredicate reserve) {
    return respond(
        counted,
        () -> {
          check(posted);
          if (posted.path().startsWith(NODES)) {
            String node = posted.path().substring(NODES.length());
            return proxy.ask(node, address(node), posted);
          }
          Caller caller =
              callers.identify(posted.authorization(), List.of(), posted.address(), posted.path());
          return posted.path().equals(LINKS)
              ? links.change(caller, posted.body())
              : rows.answer(caller, LegacyRowRequest.parse(posted.body()), counted, reserve);
        });
  }

  /** Decides on an API request for another node, or returns empty if the path is not one. */
  public Optional<HeaderDecision> admitRelayed(WebRequest head) {
    Matcher path = RELAYED.matcher(head.rawPath());
    if (!path.matches() || head.method().equals("HEAD")) {
      return Optional.empty();
    }
    try {
      checkEnabled();
      sameOrigin.check(head);
      var unusedState = backend.state(); // A node that knows no users must not reject tokens.
      var unused =
          callers.authenticate(head.header("Authorization"), List.of(), head.address(), NODES);
      String node = path.group(1);
      HostPort address = address(node);
      return Optional.of(
          new HeaderDecision.Accepted(
              Limits.VALUE_BYTES_MAX,
              request -> proxy.relay(node, address, path.group(2), request)));
    } catch (CapstanException refusal) {
      return Optional.of(
          new HeaderDecision.Refused(Errors.of(refusal, true).withHeaders(RestApi.INERT)));
    }
  }

  /** Returns the size of the largest body that {@link #post} needs to see. */
  public int bodyBytesMax() {
    return config.playground() ? PostRequest.BODY_MAX : 0;
  }

  private void checkEnabled() {
    if (!config.playground()) {
      throw CapstanException.of(
          Failure.PERMISSION_DENIED,
          "the playground is disabled on this node; enable it with playground=true");
    }
  }

  private void check(PostRequest posted) {
    checkEnabled();
    posted.checkForm();
    sameOrigin.check(posted.host(), posted.origin(), posted.address(), posted.path());
  }

  private HostPort address(String node) {
    HostPort address = config.nodes().get(node);
    if (address == null) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "the console address of \"%s\" is unknown; known nodes are %s"
              .formatted(node, config.nodes().keySet()));
    }
    return address;
  }

  private CompletionStage<Reply> respond(
      ClientRequest counted, Supplier<CompletionStage<Reply>> work) {
    return CompletableFuture.supplyAsync(work, workers)
        .thenCompose(Function.identity())
        .exceptionally(failure -> {
          CapstanException refusal = CapstanException.from(failure);
          if (refusal.failure() == Failure.INTERNAL) {
            LOG.error("the playground failed", failure);
          }
          counted.answered(refusal.failure());
          return Reply.refused(refusal);
        });
  }

  private void writeFeatures(JsonWriter json) {
    json.field("on", config.playground());
    if (httpApi || config.playground()) {
      json.field("api", true)
          .field("api_path", httpApi ? "/v1" : RestApi.PLAYGROUND + "/v1")
          .field("asked", self)
          .field("needs_token", callers.required());
    }
    if (!config.playground()) {
      return;
    }
    json.field("links", config.links().isPresent()).array("nodes", config.nodes().keySet());
    List<Region> regions = backend.cluster().get().metadata().getRegionsList();
    if (!regions.isEmpty()) {
      json.array("regions", regions.stream().map(Region::getName).toList());
    }
    List<Keyspace> keyspaces = backend.cluster().get().visibleKeyspaces();
    json.objects(
        "keyspaces",
        keyspaces,
        (item, keyspace) ->
            item.field("name", keyspace.getName()).field("mode", Json.word(keyspace.getMode())));
  }
}
