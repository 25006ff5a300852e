package io.capstan.server;

import io.capstan.server.config.ConfigException;
import io.capstan.server.config.HostPort;
import io.capstan.server.config.Listener;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.gateway.Gateway;
import io.capstan.server.transport.NettyServers;
import io.capstan.server.transport.RunningServer;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.List;
import java.util.ServiceLoader;

/** The server for the etcd API. */
record EtcdListener(
    RunningServer server,
    EtcdProvider.Services services,
    EtcdCallMetrics calls,
    Duration drainTimeout)
    implements AutoCloseable {
  /** The polling interval while draining. The first also lets requests in transit arrive. */
  private static final Duration DRAIN_STEP = Duration.ofMillis(200);

  /**
   * Starts listening on the etcd port.
   *
   * @throws ConfigException if the port cannot be bound or kv-etcd is not on the class path
   */
  static EtcdListener start(NodeComponents parts, Gateway gateway, EtcdCallMetrics calls) {
    ServerConfig config = parts.config;
    Node self = parts.self;
    int port = config.etcd().port();
    EtcdProvider.Services services =
        ServiceLoader.load(EtcdProvider.class)
            .findFirst()
            .orElseThrow(
                () ->
                    new ConfigException("etcd-port is set, but kv-etcd is not on the class path."))
            .open(
                new EtcdProvider.Settings(
                    self.getId(), self.getAddress(), port, config.etcd().keyspace()),
                new EtcdProvider.Backend(
                    gateway::execute,
                    parts.access,
                    parts.view,
                    parts.metadata,
                    parts.status,
                    parts.threads.workers(),
                    parts.runtime.random()));
    try {
      RunningServer server =
          NettyServers.plaintext(1, List.of(calls))
              .start(new HostPort(config.listen().host(), port), services.all(), Listener.ETCD);
      server.setServing(true);
      return new EtcdListener(server, services, calls, config.timeouts().drain());
    } catch (RuntimeException e) {
      services.close().run();
      throw e;
    }
  }

  /**
   * Finishes the calls in flight, which etcd clients do not retry, and then cancels all streams.
   */
  @Override
  public void close() {
    try {
      long steps = drainTimeout.dividedBy(DRAIN_STEP);
      while (!server.drain(DRAIN_STEP) && calls.hasShortCalls() && steps > 1) {
        steps--;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    server.close();
    services.close().run();
  }
}
