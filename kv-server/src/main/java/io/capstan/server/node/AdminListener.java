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
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The admin port, with its pages and the HTTP API. */
record AdminListener(AdminHttp http) implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AdminListener.class);

  /** Binds the admin port. */
  static AdminListener start(NodeComponents parts, RequestPath requests, UserAccounts users) {
    ServerConfig config = parts.config;
    return new AdminListener(
        AdminHttp.start(
            new HostPort(config.listen().host(), config.listen().adminPort()),
            config.limits().adminRequests(),
            AdminHttp.limits(config),
            tls(parts),
            pages(parts, requests, users)));
  }

  /** Asks for client certificates only if they are of use, because a browser may prompt for one. */
  private static Optional<ServerTls> tls(NodeComponents parts) {
    boolean identifiesUsers = parts.config.http().api() && parts.config.security().users();
    return parts
        .connections
        .https()
        .map(
            context ->
                identifiesUsers
                    ? new ServerTls(context, Optional.of(parts.connections.revocation()))
                    : new ServerTls(context));
  }

  private static AdminPages pages(NodeComponents parts, RequestPath requests, UserAccounts users) {
    Executor workers = parts.threads.workers();
    Ticker ticker = parts.runtime.ticker();
    Backend backend =
        new Backend(
            requests.gateway(),
            requests.clients(),
            parts.view,
            parts.access,
            parts.runtime.clock(),
            ticker,
            parts.seams.timers());
    return new AdminPages(
        parts.metrics::scrape,
        parts.liveness::notLive,
        parts.management.health()::notReady,
        new CanStopRoute(parts.self.getId(), stopSurvey(parts)::check),
        new ConsoleApi(
            parts.self.getId(),
            parts.view,
            parts.management.status()::status,
            parts.cluster.peers()::nodeStatus,
            workers,
            ticker),
        new Playground(
            parts.config, backend, requests.operations(), parts.connections.https(), workers),
        new RestApi(
            parts.config,
            backend,
            new KeyspaceChanges(
                parts.view,
                parts.cluster.metadata(),
                parts.rollout,
                parts.access,
                users,
                parts.backups.drops(),
                workers)));
  }

  /** Uses this node's own metadata, because a read through the leader would write to its log. */
  private static StopSurvey stopSurvey(NodeComponents parts) {
    String self = parts.self.getId();
    NodeStatus local = parts.management.status();
    Executor workers = parts.threads.workers();
    var probe = GetNodeStatusRequest.newBuilder().setProbe(true).build();
    Supplier<CompletionStage<GetClusterResponse>> cluster =
        () ->
            supplyAsync(
                () -> ClusterDiscovery.describe(self, parts.view.get(), shard -> "", node -> node),
                workers);
    return new StopSurvey(
        cluster,
        cluster,
        node ->
            node.equals(self)
                ? local.probe(probe, workers)
                : parts.cluster.peers().nodeStatus(node, probe),
        parts.seams.timers());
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
