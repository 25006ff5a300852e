package io.capstan.server;

import io.capstan.server.config.ConfigException;
import io.capstan.server.config.HostPort;
import io.capstan.server.config.Listener;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.transport.NettyServers;
import io.capstan.server.transport.RunningServer;
import io.capstan.v1.Node;
import io.grpc.ServerInterceptor;
import java.util.List;
import java.util.ServiceLoader;

/** The server for the etcd API. */
record EtcdListener(RunningServer server, EtcdProvider.Services services) implements AutoCloseable {
  /**
   * Starts listening on the etcd port.
   *
   * @throws ConfigException if the port cannot be bound or kv-etcd is not on the class path
   */
  static EtcdListener start(ServerConfig config, Node self, ServerInterceptor interceptor) {
    int port = config.etcd().port();
    EtcdProvider.Services services =
        ServiceLoader.load(EtcdProvider.class)
            .findFirst()
            .orElseThrow(
                () ->
                    new ConfigException("etcd-port is set, but kv-etcd is not on the class path."))
            .open(
                new EtcdProvider.Settings(
                    self.getId(), self.getAddress(), port, config.etcd().keyspace()));
    try {
      RunningServer server =
          NettyServers.plaintext(1, List.of(interceptor))
              .start(new HostPort(config.listen().host(), port), services.all(), Listener.ETCD);
      server.setServing(true);
      return new EtcdListener(server, services);
    } catch (RuntimeException e) {
      services.close().run();
      throw e;
    }
  }

  @Override
  public void close() {
    server.close();
    services.close().run();
  }
}
