package io.capstan.server.node;

import io.capstan.server.cluster.admin.LocalNode;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.frontend.etcd.NodeHealth;
import io.capstan.server.frontend.http.HttpServer;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.observability.metrics.CallOutcomes;
import io.capstan.server.observability.metrics.ClientMeters;
import io.capstan.server.security.Access;
import io.capstan.server.security.Authenticator;
import io.capstan.server.security.Caller;
import io.capstan.server.transport.budget.GrpcMemory;
import io.capstan.server.transport.budget.PortPolicy;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.grpc.BindableService;
import io.grpc.ServerInterceptor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Service provider interface for the etcd API. The etcd services use recipes of the client, and the
 * server must not depend on the client. The kv-etcd module therefore implements them, and {@link
 * java.util.ServiceLoader} finds the implementation.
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
   * @param outcomes the tracer that counts the gRPC calls
   * @param http the handler of the port's HTTP/1.1 requests
   * @param watchers the current number of watchers; thread-safe
   * @param close releases the services' resources
   */
  record Services(
      List<BindableService> all,
      CallOutcomes outcomes,
      PortPolicy policy,
      HttpServer.Handler http,
      IntSupplier watchers,
      Runnable close) {}

  /** The signature of {@link io.capstan.server.coordinator.gateway.Gateway#execute}. */
  @FunctionalInterface
  interface Operations {
    CompletionStage<OperationResponse> execute(
        Caller caller, OperationHeader header, Operation operation, Duration timeout);
  }

  /**
   * The parts of the node that the services use. Only {@code gateway} authorizes its callers.
   *
   * @param workers the executor for work that is too slow for an event loop
   */
  record Backend(
      Operations gateway,
      Access access,
      MembershipView view,
      MetadataGroup metadata,
      LocalNode node,
      Executor workers) {}

  /**
   * The port on which the services run.
   *
   * @param tracker must intercept every service
   * @param eventLoop supplies the event loop of the connection that is being served
   * @param health returns without blocking
   */
  record Port(
      boolean tls,
      Authenticator authenticator,
      ServerInterceptor tracker,
      ClientMeters clients,
      GrpcMemory memory,
      Supplier<Executor> eventLoop,
      Supplier<NodeHealth> health) {}

  Services open(Settings settings, Backend backend, Port port);
}
