package io.capstan.transport;

import io.capstan.limits.Limits;
import io.capstan.runtime.Threads;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.ProxyDetector;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.AbstractChannel;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * A factory of channels that share a small group of Netty event loops. Thread-safe.
 *
 * <p>Callbacks run on the event loops and must not block. gRPC's built-in retries are disabled,
 * because only the client knows which requests are safe to resend. {@link ConnectionProbe} replaces
 * a silently dropped connection within about 4 s. If the peer cannot be reached at all, gRPC's
 * keepalive closes the connection after {@value #PING_SECONDS} s of silence and another {@value
 * #PING_TIMEOUT_SECONDS} s without a reply.
 */
public final class NettyChannels implements ChannelFactory {

  /** gRPC's minimum keepalive time. gRPC silently raises lower values to this. */
  private static final int PING_SECONDS = 10;

  private static final int PING_TIMEOUT_SECONDS = 5;

  /** Limits TCP's backoff between SYNs, which delays reconnecting after a partition. */
  private static final int CONNECT_TIMEOUT_MILLIS = 5_000;

  private static final int CLOSE_CHECK_MILLIS = 5;
  private static final int CLOSE_CHECKS_MAX = 1_000;

  private final ChannelCredentials credentials;
  private final List<ClientInterceptor> interceptors;
  private final Optional<ProxyDetector> proxy = HttpProxy.detector();
  private final EventLoopGroup eventLoops;
  private final Set<ManagedChannel> channels = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  /**
   * Creates a factory. No thread starts until the first channel is used.
   *
   * @param threads the number of event loops that all channels share; one or two are enough
   */
  public NettyChannels(int threads, ChannelCredentials credentials) {
    this(threads, credentials, List.of());
  }

  /** Creates a factory whose channels pass all calls through interceptors. */
  public NettyChannels(
      int threads, ChannelCredentials credentials, List<ClientInterceptor> interceptors) {
    this.credentials = credentials;
    this.interceptors = interceptors;
    eventLoops =
        new MultiThreadIoEventLoopGroup(
            threads, Threads.unblocked("capstan-channel"), NioIoHandler.newFactory());
  }

  @Override
  public ManagedChannel open(String hostPort) {
    return build(
        builder(hostPort),
        NioSocketChannel::new,
        () -> builder(hostPort).channelType(NioSocketChannel.class).build());
  }

  /** Implements {@link Tunnels#open}. */
  ManagedChannel openTunnel(String hostPort, Channel via, Supplier<Channel> alternative) {
    return build(
        tunnelBuilder(hostPort),
        () -> new TunnelSocket(hostPort, via),
        () ->
            tunnelBuilder(hostPort)
                .channelFactory(() -> new TunnelSocket(hostPort, alternative.get()))
                .build());
  }

  private ManagedChannel build(
      NettyChannelBuilder builder,
      Supplier<AbstractChannel> sockets,
      Supplier<ManagedChannel> trials) {
    channels.removeIf(ManagedChannel::isTerminated);
    ManagedChannel channel =
        builder
            .channelFactory(
                () -> sockets.get().pipeline().addLast(new ConnectionProbe(trials)).channel())
            .intercept(interceptors)
            .disableRetry()
            .maxInboundMessageSize(Limits.ANSWER_BYTES_MAX)
            .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(PING_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .keepAliveWithoutCalls(true)
            .build();
    channels.add(channel);
    // Check after adding, so that either this thread sees the flag or close() sees the channel.
    if (closed) {
      channel.shutdownNow();
      throw new IllegalStateException("the channel factory is closed");
    }
    return channel;
  }

  private NettyChannelBuilder builder(String hostPort) {
    return NettyChannelBuilder.forTarget(SystemNameResolverProvider.target(hostPort), credentials)
        .proxyDetector(proxy.orElse(null))
        .eventLoopGroup(eventLoops)
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
        .directExecutor();
  }

  private NettyChannelBuilder tunnelBuilder(String hostPort) {
    return NettyChannelBuilder.forAddress(TunnelSocket.ADDRESS, credentials)
        .overrideAuthority(hostPort)
        .eventLoopGroup(eventLoops)
        .directExecutor();
  }

  @Override
  public Executor writer() {
    return eventLoops;
  }

  /** Closes the channels without blocking. The threads end shortly afterward. */
  @Override
  public void close() {
    closed = true;
    channels.forEach(ManagedChannel::shutdownNow);
    stopOnceTerminated(CLOSE_CHECKS_MAX);
  }

  /**
   * Stops the event loops after the channels. A channel that was connecting may still start a
   * socket, and on a stopped loop that makes Netty and gRPC log errors.
   */
  private synchronized void stopOnceTerminated(int checksLeft) {
    if (eventLoops.isShuttingDown()) {
      return;
    }
    if (checksLeft == 0 || channels.stream().allMatch(ManagedChannel::isTerminated)) {
      var unused = eventLoops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    } else {
      var unused =
          eventLoops.schedule(
              () -> stopOnceTerminated(checksLeft - 1), CLOSE_CHECK_MILLIS, TimeUnit.MILLISECONDS);
    }
  }
}
