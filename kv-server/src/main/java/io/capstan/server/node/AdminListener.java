package io.capstan.server.node;

import static java.util.concurrent.CompletableFuture.supplyAsync;

import io.capstan.runtime.Ticker;
import io.capstan.server.cluster.status.NodeStatus;
import io.capstan.server.config.HostPort;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.frontend.console.AdminHttp;
import io.capstan.server.frontend.console.AdminPages;
import io.capstan.server.frontend.console.CanStopRoute;
import io.capstan.server.frontend.console.ConsoleApi;
import io.capstan.server.frontend.console.RestrictedApi;
import io.capstan.server.frontend.console.RingApi;
import io.capstan.server.frontend.console.playground.Playground;
import io.capstan.server.frontend.grpc.ClusterDiscovery;
import io.capstan.server.frontend.grpc.KeyspaceChanges;
import io.capstan.server.frontend.http.ServerTls;
import io.capstan.server.frontend.rest.RestApi;
import io.capstan.server.frontend.rest.call.Backend;
import io.capstan.server.security.UserAccounts;
import io.capstan.stopping.StopSurvey;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The admin port, with its pages and the HTTP API. */
record AdminListener(AdminHttp http) implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AdminListener.class);

  /** Binds the admin port. */
  static AdminListener start(NodeComponents components, RequestPath requests, UserAccounts users) {
    ServerConfig config = components.config;
    return new AdminListener(
        AdminHttp.start(
            new HostPort(config.listen().host(), config.listen().adminPort()),
            config.limits().adminRequests(),
            AdminHttp.limits(config),
            tls(components),
            pages(components, requests, users)));
  }

  /** Asks for client certificates only if they are of use, because a browser may prompt for one. */
  private static Optional<ServerTls> tls(NodeComponents components) {
    boolean identifiesUsers =
        components.config.http().api() && components.config.security().users();
    return components
        .connections
        .https()
        .map(context ->
            identifiesUsers
                ? new ServerTls(context, Optional.of(components.connections.revocation()))
                : new ServerTls(context));
  }

  private static AdminPages pages(
      NodeComponents components, RequestPath requests, UserAccounts users) {
    Executor workers = components.threads.workers();
    Ticker ticker = components.runtime.ticker();
    Backend backend =
        new Backend(
            requests.gateway(),
            requests.clients(),
            components.view,
            components.access,
            components.runtime.clock(),
            ticker,
            components.seams.timers());
    ConsoleApi console =
        new ConsoleApi(
            components.self.getId(),
            components.view,
            (node, request) -> status(components, node, request),
            workers,
            ticker,
            components.runtime.clock());
    return new AdminPages(
        components.metrics::scrape,
        components.liveness::notLive,
        components.management.health()::notReady,
        new CanStopRoute(components.self.getId(), stopSurvey(components)::check),
        new RestrictedApi(components.config, backend, console, members(components), workers),
        new RingApi(components.self.getId(), components.view, probe(components), workers, ticker),
        console,
        new Playground(
            components.config,
            backend,
            requests.operations(),
            components.connections.https(),
            workers),
        new RestApi(
            components.config,
            backend,
            new KeyspaceChanges(
                components.view,
                components.cluster.metadata(),
                components.rollout,
                components.indexSurvey,
                components.access,
                users,
                components.backups.drops(),
                workers)));
  }

  private static CompletionStage<GetNodeStatusResponse> status(
      NodeComponents components, String node, GetNodeStatusRequest request) {
    NodeStatus local = components.management.status();
    return node.equals(components.self.getId())
        ? supplyAsync(
                () -> local.withSizes(request, local.status(request)), components.threads.workers())
            .thenCompose(measured -> measured)
        : components.cluster.peers().nodeStatus(node, request);
  }

  private static RestrictedApi.Members members(NodeComponents components) {
    String self = components.self.getId();
    Executor workers = components.threads.workers();
    var local = components.management.administration();
    return new RestrictedApi.Members(
        node ->
            node.equals(self)
                ? supplyAsync(components.transactions.readViews().table()::held, workers)
                : components.cluster.peers().listSnapshots(node),
        (node, request) -> {
          int keyspace = components.view.get().keyspace(request.getKeyspace(), 0).getIncarnation();
          return node.equals(self)
              ? supplyAsync(() -> local.conflicts(keyspace, request), workers)
              : components.cluster.peers().listConflicts(node, request);
        });
  }

  /** Uses this node's own metadata, because a read through the leader would write to its log. */
  private static StopSurvey stopSurvey(NodeComponents components) {
    String self = components.self.getId();
    Executor workers = components.threads.workers();
    Supplier<CompletionStage<GetClusterResponse>> cluster =
        () ->
            supplyAsync(
                () ->
                    ClusterDiscovery.describe(
                        self, components.view.get(), shard -> "", node -> node),
                workers);
    return new StopSurvey(cluster, cluster, probe(components), components.seams.timers());
  }

  private static Function<String, CompletionStage<GetNodeStatusResponse>> probe(
      NodeComponents components) {
    NodeStatus local = components.management.status();
    var probe = GetNodeStatusRequest.newBuilder().setProbe(true).build();
    return node ->
        node.equals(components.self.getId())
            ? local.probe(probe, components.threads.workers())
            : components.cluster.peers().nodeStatus(node, probe);
  }

  /** Waits for the HTTP requests in flight, which may need the gRPC port to complete. */
  void drain(Duration timeout) {
    if (!http.drain(timeout)) {
      LOG.warn("Some HTTP requests did not end within {}", timeout);
    }
  }

  @Override
  public void close() {
    http.close();
  }
}
