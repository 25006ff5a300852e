package io.capstan.server.transport;

import io.capstan.limits.Limits;
import io.capstan.runtime.Threads;
import io.capstan.server.config.HostPort;
import io.capstan.server.config.Listener;
import io.grpc.BindableService;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.ServerCredentials;
import io.grpc.ServerInterceptor;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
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

/**
 * Servers with event loops of their own.
 *
 * <p>Services run on the event loops and must not block: handing every call to another thread would
 * cost more than most calls.
 *
 * <p>Thread safety: immutable.
 */
public final class NettyServers implements ServerFactory {
  /** Room for what surrounds the operations of a full frame. */
  private static final int FRAME_SLACK_BYTES = 64 << 10;

  /**
   * Clients of gRPC ping every 10 s at most. Whoever does so more often than this, three times
   * without a word from the server between, is sent away (GOAWAY, too_many_pings).
   */
  private static final int PINGED_SECONDS_MIN = 2;

  /** After which a silent client is pinged; gRPC's 2 hours would keep what waits for it as long. */
  private static final int PING_SECONDS = 30;

  private static final int PING_TIMEOUT_SECONDS = 10;

  private final ServerCredentials credentials;
  private final int threads;
  private final List<ServerInterceptor> interceptors;

  /**
   * Starts nothing yet.
   *
   * @param credentials with which the servers prove themselves, or none
   * @param threads event loops of each server
   * @param interceptors around every service, the first outermost
   */
  public NettyServers(
      ServerCredentials credentials, int threads, List<ServerInterceptor> interceptors) {
    this.credentials = credentials;
    this.threads = threads;
    this.interceptors = List.copyOf(interceptors);
  }

  /** Servers without TLS: only for networks where everybody is trusted. */
  public static NettyServers plaintext(int threads, List<ServerInterceptor> interceptors) {
    return new NettyServers(InsecureServerCredentials.create(), threads, interceptors);
  }

  @Override
  public RunningServer start(HostPort address, List<BindableService> services) {
    return start(address, services, Listener.DATA);
  }

  /** The same for another port than that of the data. */
  public RunningServer start(HostPort address, List<BindableService> services, Listener listener) {
    EventLoopGroup eventLoops =
        new MultiThreadIoEventLoopGroup(
            threads, Threads.daemon("capstan-server"), NioIoHandler.newFactory());
    HealthStatusManager health = new HealthStatusManager();
    NettyServerBuilder builder = builder(address, eventLoops);
    services.forEach(
        service -> builder.addService(UnreadableRequests.refusedBy(service.bindService())));
    builder.addService(health.getHealthService());
    builder.addService(ProtoReflectionServiceV1.newInstance());
    // gRPC calls the interceptor added last first.
    for (int i = interceptors.size() - 1; i >= 0; i--) {
      builder.intercept(interceptors.get(i));
    }
    return new RunningServer(
        start(builder.build(), address, eventLoops, listener), health, eventLoops);
  }

  private NettyServerBuilder builder(HostPort address, EventLoopGroup eventLoops) {
    return NettyServerBuilder.forAddress(
            new InetSocketAddress(address.host(), address.port()), credentials)
        .bossEventLoopGroup(eventLoops)
        .workerEventLoopGroup(eventLoops)
        .channelType(NioServerSocketChannel.class)
        .directExecutor()
        .maxInboundMessageSize(Limits.FRAME_BYTES_MAX + FRAME_SLACK_BYTES)
        .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(PING_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .permitKeepAliveTime(PINGED_SECONDS_MIN, TimeUnit.SECONDS)
        .permitKeepAliveWithoutCalls(true);
  }

  private static Server start(
      Server server, HostPort address, EventLoopGroup eventLoops, Listener listener) {
    try {
      return server.start();
    } catch (IOException e) {
      var unused = eventLoops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
      throw listener.cannotListen(address, e);
    }
  }
}
