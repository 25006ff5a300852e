package io.capstan.server;

import io.grpc.BindableService;
import java.util.List;

/**
 * Makes the services of the etcd API. They are a client of the cluster, which the server does not
 * depend on: the module kv-etcd has them, and {@link java.util.ServiceLoader} finds it.
 */
public interface EtcdProvider {
  /**
   * What the services need to know.
   *
   * @param address where clients reach this node
   * @param port where the services listen
   */
  record Settings(String nodeId, String address, int port, String keyspace) {}

  /**
   * Services that must not block their callers.
   *
   * @param close gives back what they hold
   */
  record Services(List<BindableService> all, Runnable close) {}

  Services open(Settings settings);
}
