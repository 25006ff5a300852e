package io.capstan.server.frontend.etcd;

import io.capstan.runtime.Threads;
import io.capstan.server.frontend.http.HttpService;
import io.capstan.server.node.config.HostPort;
import io.capstan.server.node.config.Listener;
import io.capstan.server.transport.AnonymousCalls;
import io.capstan.server.transport.NettyServers;
import io.capstan.server.transport.RunningServer;
import io.capstan.server.transport.budget.BudgetedPort;
import io.capstan.server.transport.budget.GrpcMemory;
import io.capstan.server.transport.budget.PortPolicy;
import io.grpc.BindableService;
import io.grpc.InsecureServerCredentials;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/**
 * A port for both gRPC and HTTP/1.1. It withholds each accepted connection from gRPC until the
 * protocol is known. After that, no code of this class is on the connection's path.
 *
 * <p>The listening socket and all connections share one event loop, which makes the handover to
 * gRPC synchronous. Thread-safe.
 */
public final class SharedPort {
  /** The number of connections of unknown protocol at which a new one displaces the oldest. */
  private static final int UNDECIDED_MAX = 1024;

  // Oldest first. Confined to the event loop.
  private final Set<Channel> undecided = new LinkedHashSet<>();
  private final Optional<PortTls> tls;
  private final Consumer<Channel> accepted;
  private final GrpcMemory memory;
  private final EventLoopGroup eventLoop =
      new MultiThreadIoEventLoopGroup(
          1, Threads.unblocked("capstan-etcd"), NioIoHandler.newFactory()) {
        @Override
        public ChannelFuture register(Channel channel) {
          // gRPC registers every connection that it receives, and Netty rejects a second attempt.
          return channel.isRegistered() ? channel.newSucceededFuture() : super.register(channel);
        }
      };

  /** Creates an unbound port. {@code accepted} sees each connection before its first byte. */
  public SharedPort(Optional<PortTls> tls, Consumer<Channel> accepted, GrpcMemory memory) {
    this.tls = tls;
    this.accepted = accepted;
    this.memory = memory;
  }

  public GrpcMemory memory() {
    return memory;
  }

  /** Runs a task on the event loop, or discards the task if the server is closed. */
  public void execute(Runnable task) {
    try {
      eventLoop.execute(task);
    } catch (RejectedExecutionException closed) {
      // Responses keep arriving for connections that no longer exist.
    }
  }

  /**
   * Binds the port. Closing the returned server also closes the HTTP connections.
   *
   * @throws io.capstan.server.node.config.ConfigException if the port cannot be bound
   */
  public RunningServer start(
      HostPort address,
      List<BindableService> services,
      ServerStreamTracer.Factory tracer,
      PortPolicy policy,
      HttpService http) {
    var budget = new BudgetedPort(memory, policy);
    NettyServerBuilder builder =
        NettyServers.builder(
                address,
                InsecureServerCredentials.create(),
                eventLoop,
                (listening, connection) -> {
                  budget.accepted(connection);
                  accept(listening, connection, http);
                })
            .addStreamTracerFactory(tracer)
            .addStreamTracerFactory(new CallAbort())
            // A fixed window saves the ping with which gRPC probes the bandwidth after a request.
            .flowControlWindow(NettyServerBuilder.DEFAULT_FLOW_CONTROL_WINDOW);
    tls.ifPresent(
        layer ->
            builder
                .addTransportFilter(layer)
                .addStreamTracerFactory(new AnonymousCalls(eventLoop)));
    return NettyServers.serve(
        builder, budget, services, eventLoop, e -> Listener.ETCD.cannotListen(address, e));
  }

  private void accept(ChannelHandlerContext listening, Channel connection, HttpService http) {
    connection.config().setOption(ChannelOption.SO_KEEPALIVE, true);
    // Registration takes effect at once, and the first read follows in a later turn of the loop.
    var unused = eventLoop.register(connection);
    tls.ifPresent(layer -> layer.secure(connection));
    accepted.accept(connection);
    addUndecided(connection);
    connection
        .pipeline()
        .addLast(
            new ProtocolSniffer(
                () -> passToGrpc(listening, connection), () -> passToHttp(http, connection)));
  }

  private void addUndecided(Channel connection) {
    if (undecided.size() >= UNDECIDED_MAX) {
      Channel oldest = undecided.iterator().next();
      undecided.remove(oldest);
      var unused = oldest.close();
    }
    undecided.add(connection);
    var unused = connection.closeFuture().addListener(closed -> undecided.remove(connection));
  }

  private void passToHttp(HttpService http, Channel connection) {
    undecided.remove(connection);
    http.serve(connection);
    // As in etcd, the end of the client's input cancels its call. A lock wait has no other end.
    connection.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
  }

  private void passToGrpc(ChannelHandlerContext listening, Channel connection) {
    undecided.remove(connection);
    if (listening.channel().isOpen()) {
      listening.fireChannelRead(connection);
    } else {
      var unused = connection.close();
    }
  }
}
