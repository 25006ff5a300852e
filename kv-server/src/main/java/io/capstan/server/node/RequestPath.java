package io.capstan.server.node;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.coordinator.Coordinator;
import io.capstan.server.coordinator.admission.RequestAccounting;
import io.capstan.server.coordinator.gateway.Dispatcher;
import io.capstan.server.coordinator.gateway.Gateway;
import io.capstan.server.coordinator.gateway.MergeReads;
import io.capstan.server.frontend.grpc.CheckedOperations;
import io.capstan.server.frontend.grpc.KeyValueService;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.observability.metrics.ClientMeters;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.security.Access;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.transport.Forwarder;
import io.capstan.server.transport.ForwardingLinks;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import io.capstan.v1.RequestContext;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The components between a node's ports and its replicas, which all front ends share. */
record RequestPath(
    Coordinator coordinator,
    CheckedOperations operations,
    Dispatcher nodes,
    Gateway gateway,
    ClientMeters clients) {
  /** Wires the components. The gateway rejects requests until {@code started} returns true. */
  static RequestPath of(NodeComponents components, BooleanSupplier started) {
    RequestPath path =
        of(
            components.config,
            components.view,
            () -> stateIfStarted(components, started),
            coordinator(components),
            components.access,
            forwarder(components),
            (node, request) -> merges(components, node, request),
            components.transactions,
            components.metrics.newClientMeters(name -> components.view.get().hasKeyspace(name)),
            components.runtime);
    components.metrics.count(Metric.REQUEST_FORWARDED, path.nodes::forwarded);
    components.metrics.count(Metric.REQUEST_RELAYED, path.gateway::relayed);
    return path;
  }

  static RequestPath of(
      ServerConfig config,
      MembershipView view,
      Supplier<ClusterState> cluster,
      Coordinator coordinator,
      Access access,
      Forwarder forwarder,
      MergeReads merges,
      Transactions transactions,
      ClientMeters clients,
      ReplicaRuntime runtime) {
    CheckedOperations operations = new CheckedOperations(coordinator, access);
    Dispatcher nodes =
        new Dispatcher(
            config.node().id(),
            operations,
            runtime.replies(),
            forwarder,
            transactions.leaders().cache(),
            view);
    Gateway gateway =
        new Gateway(
            cluster,
            nodes,
            transactions.leaders()::call,
            merges,
            config.timeouts(),
            config.limits().inFlightBytes(),
            runtime.ticker(),
            runtime.timers());
    return new RequestPath(coordinator, operations, nodes, gateway, clients);
  }

  KeyValueService newService(ServerConfig config, ReplicaRuntime runtime, Substitutes substitutes) {
    return new KeyValueService(
        coordinator,
        operations,
        gateway,
        clients,
        runtime.replies(),
        runtime.ticker(),
        config.timeouts(),
        config.limits().streamOperations(),
        runtime.scheduler().entries()::isSaturated,
        substitutes::newFrames);
  }

  /** The admin port opens before the stale-disk check, until which no row may be served. */
  private static ClusterState stateIfStarted(NodeComponents components, BooleanSupplier started) {
    if (!started.getAsBoolean()) {
      throw CapstanException.of(Failure.UNAVAILABLE, "this node is starting; try again");
    }
    return components.view.get();
  }

  private static CompletionStage<ReadMergesResponse> merges(
      NodeComponents components, String node, ReadMergesRequest request) {
    return node.equals(components.self.getId())
        ? completedFuture(request)
            .thenComposeAsync(
                read ->
                    components
                        .management
                        .administration()
                        .merges(read.getKeyspaceIncarnation(), read),
                components.threads.workers())
        : components.cluster.peers().readMerges(node, request);
  }

  private static Forwarder forwarder(NodeComponents components) {
    return new ForwardingLinks(
        components.channels,
        components.view::addresses,
        () -> context(components.view.get()),
        components.cluster.greeting(),
        components.config.timeouts().peerHello(),
        components.runtime.ticker(),
        components.threads.timer());
  }

  private static RequestContext context(ClusterState state) {
    return RequestContext.newBuilder()
        .setClusterId(state.clusterId())
        .setClusterIncarnation(state.incarnation())
        .setEpoch(state.epoch())
        .setKnowsEventualTags(true)
        .build();
  }

  private static Coordinator coordinator(NodeComponents components) {
    return new Coordinator(
        components.view,
        components.eventual.placements(),
        components.storage.disk(),
        components.rates,
        new RequestAccounting(
            components.view,
            components.inFlight,
            components.rates,
            components.metrics,
            components.slowRequests,
            components.tracing,
            components.runtime.ticker()),
        components.transactions.operations(),
        components.eventual.operations(),
        components.runtime.ticker());
  }
}
