package io.capstan.server.node;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.cluster.metadata.ClusterState;
import io.capstan.server.coordinator.Coordinator;
import io.capstan.server.coordinator.admission.RequestAccounting;
import io.capstan.server.coordinator.admission.SlowRequests;
import io.capstan.server.coordinator.gateway.Dispatcher;
import io.capstan.server.coordinator.gateway.Gateway;
import io.capstan.server.coordinator.strong.StrongOperations;
import io.capstan.server.frontend.grpc.CheckedOperations;
import io.capstan.server.observability.metrics.ClientMeters;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.transport.Forwarder;
import io.capstan.server.transport.ForwardingLinks;
import io.capstan.v1.RequestContext;
import java.util.function.BooleanSupplier;

/** The components between a node's ports and its replicas, which all front ends share. */
record RequestPath(
    Coordinator coordinator, CheckedOperations operations, Gateway gateway, ClientMeters clients) {
  /** Wires the components. The gateway rejects requests until {@code started} returns true. */
  static RequestPath of(NodeComponents parts, BooleanSupplier started) {
    Coordinator coordinator = coordinator(parts);
    CheckedOperations operations = new CheckedOperations(coordinator, parts.access);
    Dispatcher nodes =
        new Dispatcher(
            parts.self.getId(),
            operations,
            parts.threads.workers(),
            forwarder(parts),
            parts.transactions.leaders().cache());
    parts.metrics.count(Metric.REQUEST_FORWARDED, nodes::forwarded);
    Gateway gateway =
        new Gateway(
            () -> stateIfStarted(parts, started),
            nodes,
            parts.transactions.leaders()::call,
            parts.config.timeouts(),
            parts.config.limits().inFlightBytes(),
            parts.runtime.ticker(),
            parts.threads.timer());
    parts.metrics.count(Metric.REQUEST_RELAYED, gateway::relayed);
    ClientMeters clients =
        parts.metrics.newClientMeters(name -> parts.view.get().hasKeyspace(name));
    return new RequestPath(coordinator, operations, gateway, clients);
  }

  /** The admin port opens before the stale-disk check, until which no row may be served. */
  private static ClusterState stateIfStarted(NodeComponents parts, BooleanSupplier started) {
    if (!started.getAsBoolean()) {
      throw CapstanException.of(Failure.UNAVAILABLE, "this node is starting; try again");
    }
    return parts.view.get();
  }

  private static Forwarder forwarder(NodeComponents parts) {
    return new ForwardingLinks(
        parts.channels,
        parts.view::addresses,
        () -> context(parts.view.get()),
        parts.cluster.greeting(),
        parts.config.timeouts().peerHello(),
        parts.runtime.ticker(),
        parts.threads.timer());
  }

  private static RequestContext context(ClusterState state) {
    return RequestContext.newBuilder()
        .setClusterId(state.clusterId())
        .setClusterIncarnation(state.incarnation())
        .setEpoch(state.epoch())
        .setKnowsEventualTags(true)
        .build();
  }

  private static Coordinator coordinator(NodeComponents parts) {
    return new Coordinator(
        parts.view,
        parts.eventual.placements(),
        parts.storage.disk(),
        parts.rates,
        new RequestAccounting(
            parts.view,
            parts.inFlight,
            parts.rates,
            parts.metrics,
            new SlowRequests(
                parts.config.log().slowRequests(), parts.eventual.replicaTimes()::longest),
            parts.tracing,
            parts.runtime.ticker()),
        new StrongOperations(
            parts.self.getId(),
            parts.strong.local()::replica,
            parts.transactions.reads(),
            parts.transactions.lockWaits(),
            parts.transactions.coordinator(),
            parts.runtime.ticker()),
        parts.eventual.operations(),
        parts.runtime.ticker());
  }
}
