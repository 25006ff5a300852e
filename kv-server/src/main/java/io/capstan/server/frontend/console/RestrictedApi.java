package io.capstan.server.frontend.console;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.consumer.ConsumerId;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.frontend.http.SameOriginGuard;
import io.capstan.server.frontend.http.WebRequest;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.RestApi;
import io.capstan.server.frontend.rest.call.Backend;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.frontend.rest.call.Query;
import io.capstan.server.frontend.rest.call.Target;
import io.capstan.server.frontend.rest.consumers.ConsumerSurvey;
import io.capstan.server.security.Authenticator;
import io.capstan.util.JsonWriter.Fields;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HeldSnapshots;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ListConflictsRequest;
import io.capstan.v1.ListConflictsResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The console's routes whose responses depend on the viewer. Thread-safe.
 *
 * <p>This node collects the members' reports with its own rights, and caches them. The JSON is
 * never cached: each request gets the part that its {@link Viewer} may see. A route that has
 * nothing for the viewer responds with {@code {"restricted":true}}, and asks no other node.
 *
 * <p>On a port that serves no rows, every viewer is anonymous.
 */
public final class RestrictedApi {
  /** The requests to one member, which may be this node. */
  public record Members(
      Function<String, CompletionStage<HeldSnapshots>> snapshots,
      BiFunction<String, ListConflictsRequest, CompletionStage<ListConflictsResponse>> conflicts) {}

  private interface Route {
    CompletionStage<Fields> serve(WebRequest request, Viewer viewer);
  }

  private static final Duration CONSUMERS_TIMEOUT = Duration.ofSeconds(6);
  private static final Fields RESTRICTED = json -> json.field("restricted", true);

  private final Backend backend;
  private final ConsoleApi console;
  private final Members members;
  private final Executor workers;
  private final boolean servesRows;
  private final Authenticator callers;
  private final SameOriginGuard sameOrigin;
  private final Map<String, Route> routes;

  /** Creates the API, which builds its JSON on {@code workers}. */
  public RestrictedApi(
      ServerConfig config, Backend backend, ConsoleApi console, Members members, Executor workers) {
    this.backend = backend;
    this.console = console;
    this.members = members;
    this.workers = workers;
    this.servesRows = config.http().api() || config.console().playground();
    this.callers = new Authenticator(backend.access(), config.security());
    this.sameOrigin = SameOriginGuard.of(config.http().hosts());
    var slow = statuses(GetNodeStatusRequest.newBuilder().setSlowRequests(true));
    var hot = statuses(GetNodeStatusRequest.newBuilder().setHotKeys(true));
    var settings = statuses(GetNodeStatusRequest.newBuilder().setSettings(true));
    var snapshots = new CachedResponse<>(() -> ask(members.snapshots()), backend.ticker());
    this.routes =
        Map.of(
            "/api/slow",
            (request, viewer) ->
                slow.get().thenApply(all -> new SlowJson(all, viewer, backend.clock().millis())),
            "/api/hot-keys",
            (request, viewer) -> hot.get().thenApply(all -> new HotKeysJson(all, viewer)),
            "/api/settings",
            forAdministrators(settings, SettingsJson::new),
            "/api/snapshots",
            forAdministrators(snapshots, SnapshotsJson::new),
            "/api/conflicts",
            this::conflicts,
            "/api/consumers",
            this::consumers);
  }

  /** Handles a GET request, or returns empty if the path is unknown. The stage never fails. */
  Optional<CompletionStage<WebResponse>> get(WebRequest request) {
    return Optional.ofNullable(routes.get(request.path()))
        .map(route ->
            completedFuture(request)
                .thenCompose(it -> route.serve(it, viewerOf(it)))
                .thenApplyAsync(fields -> Json.response(200, fields), workers)
                .exceptionally(failure -> Errors.of(failure, true))
                .thenApply(response -> response.withHeaders(RestApi.INERT)));
  }

  /** Accepts only tokens, because a browser sends a client certificate for any page that asks. */
  private Viewer viewerOf(WebRequest request) {
    var unused = backend.state(); // A node that knows no users yet must not reject their tokens.
    if (!servesRows) {
      return Viewer.anonymous(request.address(), backend.access());
    }
    sameOrigin.check(request);
    String token = Call.onlyHeader(request, "Authorization").orElse("");
    return new Viewer(
        callers.identify(token, List.of(), request.address(), "GET " + request.path()),
        backend.access());
  }

  private static <T> Route forAdministrators(CachedResponse<T> reports, Function<T, Fields> json) {
    return (request, viewer) ->
        viewer.isAdministrator() ? reports.get().thenApply(json) : completedFuture(RESTRICTED);
  }

  private CompletionStage<Fields> conflicts(WebRequest request, Viewer viewer) {
    String name = Query.parse(request.query(), List.of("keyspace")).text("keyspace");
    Keyspace keyspace = backend.state().keyspace(name, 0);
    Errors.require(
        keyspace.getOptions().getConflictJournal() > 0,
        "keyspace '%s' has no conflict journal".formatted(name));
    return viewer.mayRead(name)
        ? ask(node -> members.conflicts().apply(node, ConflictsJson.request(name)))
            .thenApply(ConflictsJson::new)
        : completedFuture(RESTRICTED);
  }

  private CompletionStage<Fields> consumers(WebRequest request, Viewer viewer) {
    Query query = Query.parse(request.query(), List.of("stored_in"));
    String store = query.has("stored_in") ? query.text("stored_in") : ConsumerId.DEFAULT_STORE;
    if (!query.has("stored_in") && !backend.state().hasKeyspace(store)) {
      return completedFuture(ConsumerSurvey.NONE);
    }
    if (!viewer.mayRead(store)) {
      return completedFuture(RESTRICTED);
    }
    Target none = new Target(request.path(), "", ByteString.EMPTY);
    Call call = new Call(backend, request, viewer.caller(), none, query, CONSUMERS_TIMEOUT);
    return new ConsumerSurvey(call, store, viewer::mayRead).run();
  }

  private CachedResponse<NodeReports<GetNodeStatusResponse>> statuses(
      GetNodeStatusRequest.Builder wanted) {
    GetNodeStatusRequest request = wanted.build();
    return new CachedResponse<>(() -> ask(node -> console.status(node, request)), backend.ticker());
  }

  private <T> CompletableFuture<NodeReports<T>> ask(Function<String, CompletionStage<T>> request) {
    return console.answers().thenCompose(all -> NodeReports.collect(all.members(), request));
  }
}
