package io.capstan.server.frontend.etcd;

import io.capstan.runtime.Threads;
import io.capstan.server.config.HostPort;
import io.capstan.server.config.Listener;
import io.capstan.server.frontend.http.HttpService;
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
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/**
 * A port for both gRPC and HTTP/1.1. It withholds each accepted connection from gRPC until the
 * protocol is known. After that, no code of this class is on the connection's path.
 *
 * <p>Thread-safe.
 */
public final class SharedPort {
  /** The number of connections of unknown protocol at which a new one displaces the oldest. */
  private static final int UNDECIDED_MAX = 1024;

  // Oldest first.
  private final Set<Channel> undecided = Collections.synchronizedSet(new LinkedHashSet<>());
  private final Optional<PortTls> tls;
  private final Consumer<Channel> accepted;
  private final GrpcMemory memory;
  private final EventLoopGroup eventLoops;
  private final List<Loop> loops = new ArrayList<>();

  /** An event loop that discards its tasks once the server is closed. */
  private record Loop(EventExecutor thread) implements Executor {
    @Override
    public void execute(Runnable task) {
      try {
        thread.execute(task);
      } catch (RejectedExecutionException closed) {
        // Responses keep arriving for connections that no longer exist.
      }
    }
  }

  /** Creates an unbound port. {@code accepted} sees each connection before its first byte. */
  public SharedPort(
      int threads, Optional<PortTls> tls, Consumer<Channel> accepted, GrpcMemory memory) {
    this.eventLoops =
        new MultiThreadIoEventLoopGroup(
            threads, Threads.unblocked("capstan-etcd"), NioIoHandler.newFactory()) {
          @Override
          public ChannelFuture register(Channel channel) {
            // gRPC registers every connection that it receives, and Netty rejects a second attempt.
            return channel.isRegistered() ? channel.newSucceededFuture() : super.register(channel);
          }
        };
    eventLoops.forEach(thread -> loops.add(new Loop(thread)));
    this.tls = tls;
    this.accepted = accepted;
    this.memory = memory;
  }

  public GrpcMemory memory() {
    return memory;
  }

  /** Returns the calling thread's event loop, or the first one for any other thread. */
  public Executor currentLoop() {
    for (Loop loop : loops) {
      if (loop.thread().inEventLoop()) {
        return loop;
      }
    }
    return loops.get(0);
  }

  /**
   * Binds the port. Closing the returned server also closes the HTTP connections.
   *
   * @throws io.capstan.server.config.ConfigException if the port cannot be bound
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
                eventLoops,
                (listening, connection) -> {
                  budget.accepted(connection);
                  accept(listening, connection, http);
                })
            .addStreamTracerFactory(tracer)
            .addStreamTracerFactory(new CallAbort())
            // A fixed window saves the ping with which gRPC probes the bandwidth after a request.
            .flowControlWindow(NettyServerBuilder.DEFAULT_FLOW_CONTROL_WINDOW);
    tls.ifPresent(layer ->
        builder.addTransportFilter(layer).addStreamTracerFactory(new AnonymousCalls(eventLoops)));
    return NettyServers.serve(
        builder, budget, services, eventLoops, e -> Listener.ETCD.cannotListen(address, e));
  }

  private void accept(ChannelHandlerContext listening, Channel connection, HttpService http) {
    connection.config().setOption(ChannelOption.SO_KEEPALIVE, true);
    ChannelHandlerContext grpc = listening.pipeline().lastContext();
    connection
        .pipeline()
        .addLast(
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel registered) {
                sniff(grpc, registered, http);
              }
            });
    var unused = eventLoops.register(connection);
  }

  /** Installs a connection's first handlers. Runs on its event loop, before the first read. */
  private void sniff(ChannelHandlerContext grpc, Channel connection, HttpService http) {
    tls.ifPresent(layer -> layer.secure(connection));
    accepted.accept(connection);
    addUndecided(connection);
    connection
        .pipeline()
        .addLast(
            new ProtocolSniffer(
                () -> passToGrpc(grpc, connection), () -> passToHttp(http, connection)));
  }

  private void addUndecided(Channel connection) {
    synchronized (undecided) {
      if (undecided.size() >= UNDECIDED_MAX) {
        Channel oldest = undecided.iterator().next();
        undecided.remove(oldest);
        var unused = oldest.close();
      }
      undecided.add(connection);
    }
    var unused = connection.closeFuture().addListener(closed -> undecided.remove(connection));
  }

  private void passToHttp(HttpService http, Channel connection) {
    undecided.remove(connection);
    http.serve(connection);
    // As in etcd, the end of the client's input cancels its call. A lock wait has no other end.
    connection.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
  }

  /**
   * Calls Netty's acceptor, which is stateless, directly. An event would move to the listening
   * socket's loop, and the connection's first bytes would arrive before gRPC's handlers.
   */
  private void passToGrpc(ChannelHandlerContext acceptor, Channel connection) {
    undecided.remove(connection);
    if (!acceptor.channel().isOpen()) {
      var unused = connection.close();
      return;
    }
    try {
      ((ChannelInboundHandler) acceptor.handler()).channelRead(acceptor, connection);
    } catch (Exception e) {
      throw new IllegalStateException("gRPC did not accept the connection", e);
    }
  }
}
