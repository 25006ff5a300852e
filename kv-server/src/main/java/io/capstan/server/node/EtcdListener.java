package io.capstan.server.node;

import io.capstan.limits.Limits;
import io.capstan.runtime.Ticker;
import io.capstan.server.cluster.status.HealthChecks;
import io.capstan.server.config.ConfigException;
import io.capstan.server.config.EtcdConfig;
import io.capstan.server.config.HostPort;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.frontend.etcd.CallTracker;
import io.capstan.server.frontend.etcd.NodeHealth;
import io.capstan.server.frontend.etcd.SharedPort;
import io.capstan.server.frontend.http.HttpLimits;
import io.capstan.server.frontend.http.HttpService;
import io.capstan.server.observability.metrics.ClientMeters;
import io.capstan.server.security.Authenticator;
import io.capstan.server.transport.RunningServer;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

/** The server for the etcd API. */
record EtcdListener(
    RunningServer server,
    HttpService http,
    EtcdProvider.Services services,
    CallTracker calls,
    AtomicBoolean stopping,
    Duration drainTimeout,
    Ticker ticker)
    implements AutoCloseable {
  /** The polling interval while draining. The first also lets requests in transit arrive. */
  private static final Duration DRAIN_STEP = Duration.ofMillis(200);

  private static final HttpLimits HTTP_LIMITS =
      new HttpLimits(
          /* connections= */ 2048,
          /* bodyBytes= */ Limits.FRAME_BYTES_MAX,
          /* unsentBytes= */ 16 << 20,
          /* request= */ Duration.ofSeconds(30),
          /* response= */ Duration.ofSeconds(60),
          /* idle= */ Duration.ofMinutes(5));

  /**
   * Starts listening on the etcd port.
   *
   * @throws ConfigException if the port cannot be bound or kv-etcd is not on the class path
   */
  static EtcdListener start(NodeComponents components, RequestPath requests, CallTracker calls) {
    ServerConfig config = components.config;
    EtcdProvider provider = provider();
    var stopping = new AtomicBoolean();
    SharedPort port = components.connections.etcdPort();
    EtcdProvider.Services services =
        provider.open(
            settings(components),
            backend(components, requests.gateway()::execute),
            describe(components, port, calls, requests.clients(), stopping));
    var http = new HttpService(HTTP_LIMITS, services.http());
    try {
      RunningServer server =
          port.start(
              new HostPort(config.listen().host(), config.etcd().port()),
              services.all(),
              services.outcomes(),
              services.policy(),
              http);
      components.readiness.listen(
          ready -> server.setServing(notReady(components, ready).isEmpty()));
      return new EtcdListener(
          server,
          http,
          services,
          calls,
          stopping,
          config.timeouts().drain(),
          components.runtime.ticker());
    } catch (RuntimeException e) {
      services.close().run();
      throw e;
    }
  }

  private static EtcdProvider provider() {
    return ServiceLoader.load(EtcdProvider.class)
        .findFirst()
        .orElseThrow(
            () -> new ConfigException("etcd-port is set, but kv-etcd is not on the class path."));
  }

  private static EtcdProvider.Settings settings(NodeComponents components) {
    EtcdConfig etcd = components.config.etcd();
    return new EtcdProvider.Settings(
        components.self.getId(), components.self.getAddress(), etcd.port(), etcd.keyspace());
  }

  private static EtcdProvider.Backend backend(
      NodeComponents components, EtcdProvider.Operations gateway) {
    return new EtcdProvider.Backend(
        gateway,
        components.access,
        components.view,
        components.cluster.metadata(),
        components.management.status(),
        components.threads.workers());
  }

  private static EtcdProvider.Port describe(
      NodeComponents components,
      SharedPort port,
      CallTracker calls,
      ClientMeters clients,
      AtomicBoolean stopping) {
    // The readiness check takes locks of the Raft groups, so probes report its latest result.
    var notReady = new AtomicReference<>(Optional.of("the node is starting"));
    components.readiness.listen(ready -> notReady.set(notReady(components, ready)));
    return new EtcdProvider.Port(
        components.config.security().tls().isPresent(),
        new Authenticator(components.access, components.config.security()),
        calls,
        clients,
        port.memory(),
        port::currentLoop,
        () ->
            new NodeHealth(
                components.liveness.notLive(),
                stopping.get()
                    ? Optional.of("the node is stopping")
                    : Objects.requireNonNull(notReady.get()),
                !components.storage.disk().writesAllowed(),
                stopping.get()));
  }

  /**
   * Returns why the etcd API is not ready. It has no local quorums, so it needs its leaders even in
   * a cut-off region.
   */
  private static Optional<String> notReady(NodeComponents components, boolean nodeIsReady) {
    HealthChecks health = components.management.health();
    return nodeIsReady ? health.unavailableShards() : health.notReady();
  }

  /**
   * Finishes the calls in flight, which etcd clients do not retry, and then cancels all streams.
   */
  @Override
  public void close() {
    stopping.set(true);
    try {
      long deadline = ticker.nanos() + drainTimeout.toNanos();
      server.drain(Duration.ZERO); // Stops accepting connections of either protocol.
      boolean inTime = http.drain(drainTimeout);
      while (inTime && !server.drain(DRAIN_STEP) && calls.hasShortCalls()) {
        inTime = ticker.nanos() - deadline < 0;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    server.close();
    services.close().run();
  }
}
