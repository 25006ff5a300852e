package io.capstan.server.transport.budget;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerTransportFilter;
import io.grpc.ServiceDescriptor;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.io.InputStream;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The link between one gRPC server and the {@link GrpcMemory}. The server must use a direct
 * executor, register this filter, report its connections to {@link #accepted}, and {@link #wrap}
 * every service. Thread-safe.
 */
public final class BudgetedPort extends ServerTransportFilter {
  private static final Attributes.Key<BudgetedConnection> CONNECTION =
      Attributes.Key.create("capstan-budget");

  private final GrpcMemory memory;
  private final PortPolicy policy;

  /** The connections before their HTTP/2 handshake. gRPC identifies them only by address. */
  private final Map<Endpoints, Channel> connecting = new ConcurrentHashMap<>();

  private record Endpoints(@Nullable SocketAddress local, @Nullable SocketAddress remote) {}

  public BudgetedPort(GrpcMemory memory, PortPolicy policy) {
    this.memory = memory;
    this.policy = policy;
  }

  /** Registers a connection before gRPC receives it. */
  public void accepted(Channel channel) {
    var endpoints = new Endpoints(channel.localAddress(), channel.remoteAddress());
    connecting.put(endpoints, channel);
    var unused = channel.closeFuture().addListener(closed -> connecting.remove(endpoints, channel));
  }

  @Override
  public Attributes transportReady(Attributes transport) {
    var endpoints =
        new Endpoints(
            transport.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR),
            transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    Channel channel = Objects.requireNonNull(connecting.remove(endpoints), "connection closed");
    ContiguousResponses.install(channel);
    return transport.toBuilder()
        .set(CONNECTION, BudgetedConnection.install(channel, memory))
        .build();
  }

  /** Returns a service whose calls are subject to the budget. */
  public ServerServiceDefinition wrap(ServerServiceDefinition service) {
    List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
    service.getMethods().forEach(method -> methods.add(wrap(method)));
    var descriptor =
        ServiceDescriptor.newBuilder(service.getServiceDescriptor().getName())
            .setSchemaDescriptor(service.getServiceDescriptor().getSchemaDescriptor());
    methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    var wrapped = ServerServiceDefinition.builder(descriptor.build());
    methods.forEach(wrapped::addMethod);
    return wrapped.build();
  }

  private <Q, R> ServerMethodDefinition<InputStream, R> wrap(ServerMethodDefinition<Q, R> served) {
    MethodDescriptor<Q, R> method = served.getMethodDescriptor();
    var parser =
        new BoundedParser<>(
            method, Math.min(memory.requests.reservationMax(), policy.parsedBytesMax(method)));
    return ServerMethodDefinition.create(
        BoundedParser.unparsed(method),
        (call, headers) -> {
          BudgetedConnection connection =
              Objects.requireNonNull(call.getAttributes().get(CONNECTION));
          var outbound = new OutboundCall<>(call, method, policy, connection);
          return new InboundCall<>(outbound, parser, connection)
              .start(served.getServerCallHandler(), headers);
        });
  }
}
