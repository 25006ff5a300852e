package io.capstan.server.transport;

import io.capstan.server.config.HostPort;
import io.grpc.BindableService;
import java.util.List;

/** A factory for gRPC servers, which determines their transport security. Thread-safe. */
public interface ServerFactory {
  /**
   * Starts a server with the given services, plus gRPC reflection and health (initially
   * NOT_SERVING).
   *
   * @param address the address to bind; port 0 selects any free port
   * @throws io.capstan.server.config.ConfigException if the port cannot be bound
   */
  RunningServer start(HostPort address, List<BindableService> services);
}
