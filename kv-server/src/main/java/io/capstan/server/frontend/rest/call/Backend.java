package io.capstan.server.frontend.rest.call;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.coordinator.gateway.Gateway;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.metrics.ClientMeters;
import io.capstan.server.security.Access;
import java.time.InstantSource;
import java.util.function.Supplier;

/** The parts of a node that the HTTP API uses. */
public record Backend(
    Gateway gateway,
    ClientMeters clients,
    Supplier<ClusterState> cluster,
    Access access,
    InstantSource clock,
    Ticker ticker,
    Timers timers) {
  /** Returns the cluster's state, or throws UNAVAILABLE if this node does not know it yet. */
  public ClusterState state() {
    ClusterState state = cluster.get();
    if (!state.formed()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE, "this node has not formed or joined a cluster yet; try again");
    }
    return state;
  }
}
