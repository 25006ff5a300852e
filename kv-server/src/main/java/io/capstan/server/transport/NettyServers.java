package io.capstan.server.transport;

import io.capstan.limits.Limits;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.config.HostPort;
import io.capstan.server.config.Listener;
import io.capstan.server.transport.budget.BudgetedPort;
import io.capstan.server.transport.budget.GrpcMemory;
import io.grpc.BindableService;
import io.grpc.InsecureServerCredentials;
import io.grpc.ServerCredentials;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A factory for Netty-based gRPC servers, each with its own event loops. Thread-safe.
 *
 * <p>Services run on the event loops and must not block. Handing every call to another thread would
 * cost more than most calls do.
 */
public final class NettyServers implements ServerFactory {
  /** Allowance for the envelope around the operations of a full frame. */
  private static final int FRAME_SLACK_BYTES = 64 << 10;

  /**
   * Minimum permitted interval between client pings; gRPC clients ping at most every 10 s. A client
   * that pings too early three times without the server sending anything in between is disconnected
   * (GOAWAY, too_many_pings).
   */
  private static final int PINGED_SECONDS_MIN = 2;

  /**
   * Idle time after which a client is pinged. With gRPC's default of 2 hours, resources held for a
   * dead client would be retained that long.
   */
  private static final int PING_SECONDS = 30;

  private static final int PING_TIMEOUT_SECONDS = 10;

  private final ServerCredentials credentials;
  private final int threads;
  private final List<ServerInterceptor> interceptors;
  private final List<ServerStreamTracer.Factory> tracers;
  private final Consumer<Channel> accepted;
  private final BudgetedPort budget;

  /**
   * Creates a factory with {@code threads} event loops per server. The first interceptor is the
   * outermost. {@code accepted} sees each connection before gRPC does.
   */
  public NettyServers(
      ServerCredentials credentials,
      int threads,
      List<ServerInterceptor> interceptors,
      List<ServerStreamTracer.Factory> tracers,
      Consumer<Channel> accepted,
      GrpcMemory memory) {
    this.credentials = credentials;
    this.threads = threads;
    this.interceptors = List.copyOf(interceptors);
    this.tracers = List.copyOf(tracers);
    this.accepted = accepted;
    this.budget = new BudgetedPort(memory, new DataPortPolicy());
  }

  /** Returns a factory for servers without TLS, for trusted networks only. */
  public static NettyServers plaintext(int threads, List<ServerInterceptor> interceptors) {
    return new NettyServers(
        InsecureServerCredentials.create(),
        threads,
        interceptors,
        List.of(),
        connection -> {},
        GrpcMemory.ofThisProcess());
  }

  @Override
  public RunningServer start(HostPort address, List<BindableService> services) {
    EventLoopGroup eventLoops =
        new MultiThreadIoEventLoopGroup(
            threads, Threads.unblocked("capstan-server"), NioIoHandler.newFactory());
    NettyServerBuilder builder = builder(address, credentials, eventLoops, this::accept);
    tracers.forEach(builder::addStreamTracerFactory);
    if (!(credentials instanceof InsecureServerCredentials)) {
      builder.addStreamTracerFactory(new AnonymousCalls(eventLoops));
    }
    // gRPC invokes interceptors in reverse order of registration.
    for (int i = interceptors.size() - 1; i >= 0; i--) {
      builder.intercept(interceptors.get(i));
    }
    return serve(
        builder, budget, services, eventLoops, e -> Listener.DATA.cannotListen(address, e));
  }

  private void accept(ChannelHandlerContext listening, Channel connection) {
    accepted.accept(connection);
    budget.accepted(connection);
    connection.pipeline().addFirst(new UploadHeartbeat(Ticker.system()));
    listening.fireChannelRead(connection);
  }

  /**
   * Returns a builder with the limits and keepalive policy of every gRPC port.
   *
   * @param acceptor receives each new connection, and passes it to gRPC with {@code
   *     fireChannelRead}
   */
  public static NettyServerBuilder builder(
      HostPort address,
      ServerCredentials credentials,
      EventLoopGroup eventLoops,
      BiConsumer<ChannelHandlerContext, Channel> acceptor) {
    return NettyServerBuilder.forAddress(
            new InetSocketAddress(address.host(), address.port()), credentials)
        .bossEventLoopGroup(eventLoops)
        .workerEventLoopGroup(eventLoops)
        .channelFactory(() -> listeningChannel(acceptor))
        .directExecutor()
        .maxInboundMessageSize(Limits.FRAME_BYTES_MAX + FRAME_SLACK_BYTES)
        .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(PING_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .permitKeepAliveTime(PINGED_SECONDS_MIN, TimeUnit.SECONDS)
        .permitKeepAliveWithoutCalls(true);
  }

  private static NioServerSocketChannel listeningChannel(
      BiConsumer<ChannelHandlerContext, Channel> acceptor) {
    var listening = new NioServerSocketChannel();
    listening
        .pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object connection) {
                acceptor.accept(context, (Channel) connection);
              }
            });
    return listening;
  }

  /**
   * Starts a server with these services, health and reflection. The server owns the event loops.
   */
  public static RunningServer serve(
      NettyServerBuilder builder,
      BudgetedPort budget,
      List<BindableService> services,
      EventLoopGroup eventLoops,
      Function<IOException, RuntimeException> cannotListen) {
    HealthStatusManager health = new HealthStatusManager();
    builder.addTransportFilter(budget);
    Stream.concat(
            services.stream(),
            Stream.of(health.getHealthService(), ProtoReflectionServiceV1.newInstance()))
        .forEach(service -> builder.addService(budget.wrap(service.bindService())));
    try {
      return new RunningServer(builder.build().start(), health, eventLoops);
    } catch (IOException e) {
      var unused = eventLoops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
      throw cannotListen.apply(e);
    }
  }
}
