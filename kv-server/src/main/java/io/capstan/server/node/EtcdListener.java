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
  static EtcdListener start(NodeComponents parts, RequestPath requests, CallTracker calls) {
    ServerConfig config = parts.config;
    EtcdProvider provider = provider();
    var stopping = new AtomicBoolean();
    SharedPort port = parts.connections.etcdPort();
    EtcdProvider.Services services =
        provider.open(
            settings(parts),
            backend(parts, requests.gateway()::execute),
            describe(parts, port, calls, requests.clients(), stopping));
    var http = new HttpService(HTTP_LIMITS, services.http());
    try {
      RunningServer server =
          port.start(
              new HostPort(config.listen().host(), config.etcd().port()),
              services.all(),
              services.outcomes(),
              services.policy(),
              http);
      parts.readiness.listen(ready -> server.setServing(notReady(parts, ready).isEmpty()));
      return new EtcdListener(
          server,
          http,
          services,
          calls,
          stopping,
          config.timeouts().drain(),
          parts.runtime.ticker());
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

  private static EtcdProvider.Settings settings(NodeComponents parts) {
    EtcdConfig etcd = parts.config.etcd();
    return new EtcdProvider.Settings(
        parts.self.getId(), parts.self.getAddress(), etcd.port(), etcd.keyspace());
  }

  private static EtcdProvider.Backend backend(
      NodeComponents parts, EtcdProvider.Operations gateway) {
    return new EtcdProvider.Backend(
        gateway,
        parts.access,
        parts.view,
        parts.cluster.metadata(),
        parts.management.status(),
        parts.threads.workers());
  }

  private static EtcdProvider.Port describe(
      NodeComponents parts,
      SharedPort port,
      CallTracker calls,
      ClientMeters clients,
      AtomicBoolean stopping) {
    // The readiness check takes locks of the Raft groups, so probes report its latest result.
    var notReady = new AtomicReference<>(Optional.of("the node is starting"));
    parts.readiness.listen(ready -> notReady.set(notReady(parts, ready)));
    return new EtcdProvider.Port(
        parts.config.security().tls().isPresent(),
        new Authenticator(parts.access, parts.config.security()),
        calls,
        clients,
        port.memory(),
        port::currentLoop,
        () ->
            new NodeHealth(
                parts.liveness.notLive(),
                stopping.get()
                    ? Optional.of("the node is stopping")
                    : Objects.requireNonNull(notReady.get()),
                !parts.storage.disk().writesAllowed(),
                stopping.get()));
  }

  /**
   * Returns why the etcd API is not ready. It has no local quorums, so it needs its leaders even in
   * a cut-off region.
   */
  private static Optional<String> notReady(NodeComponents parts, boolean nodeIsReady) {
    HealthChecks health = parts.management.health();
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
