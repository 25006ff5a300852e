package io.capstan.server;

import io.grpc.BindableService;
import java.util.List;
import java.util.function.IntSupplier;

/**
 * Service provider interface for the etcd API. The etcd services are a client of the cluster, and
 * the server must not depend on the client. The kv-etcd module therefore implements them, and
 * {@link java.util.ServiceLoader} finds the implementation.
 */
public interface EtcdProvider {
  /**
   * Configuration of the etcd services.
   *
   * @param address the address at which clients reach this node
   * @param port the port on which the services listen
   */
  record Settings(String nodeId, String address, int port, String keyspace) {}

  /**
   * The gRPC services, which must not block their callers.
   *
   * @param watchers the current number of watchers; thread-safe
   * @param close releases the services' resources
   */
  record Services(List<BindableService> all, IntSupplier watchers, Runnable close) {}

  Services open(Settings settings);
}
