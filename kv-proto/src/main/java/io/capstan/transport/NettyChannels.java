package io.capstan.transport;

import io.capstan.limits.Limits;
import io.capstan.runtime.Threads;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Channels over one small group of event loops.
 *
 * <p>Callbacks run on the event loops: they must not block. gRPC's own retries are off, because
 * only the client knows which requests may be sent twice. A connection on which nothing arrives is
 * pinged after {@value #PING_SECONDS} s, with or without calls, and given up {@value
 * #PING_TIMEOUT_SECONDS} s later: a peer that vanished is noticed by then, and by the time-outs of
 * calls before.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class NettyChannels implements ChannelFactory {

  /** The least that gRPC takes; it would raise less to this without a word. */
  private static final int PING_SECONDS = 10;

  private static final int PING_TIMEOUT_SECONDS = 5;

  private final ChannelCredentials credentials;
  private final List<ClientInterceptor> interceptors;
  private final EventLoopGroup eventLoops;
  private final Set<ManagedChannel> channels = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  /**
   * Starts no thread before the first channel is used.
   *
   * @param threads event loops shared by all channels; one or two are enough
   */
  public NettyChannels(int threads, ChannelCredentials credentials) {
    this(threads, credentials, List.of());
  }

  /** The same with something around every call. */
  NettyChannels(int threads, ChannelCredentials credentials, List<ClientInterceptor> interceptors) {
    this.credentials = credentials;
    this.interceptors = interceptors;
    eventLoops =
        new MultiThreadIoEventLoopGroup(
            threads, Threads.unblocked("capstan-channel"), NioIoHandler.newFactory());
  }

  @Override
  public ManagedChannel open(String hostPort) {
    channels.removeIf(ManagedChannel::isTerminated);
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(SystemHosts.target(hostPort), credentials)
            .eventLoopGroup(eventLoops)
            .channelType(NioSocketChannel.class)
            .directExecutor()
            .intercept(interceptors)
            .disableRetry()
            .maxInboundMessageSize(Limits.ANSWER_BYTES_MAX)
            .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(PING_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .keepAliveWithoutCalls(true)
            .build();
    channels.add(channel);
    // Checked after the add: either this sees the flag, or close() sees the channel.
    if (closed) {
      channel.shutdownNow();
      throw new IllegalStateException("the channel factory is closed");
    }
    return channel;
  }

  @Override
  public Executor writer() {
    return eventLoops;
  }

  @Override
  public void close() {
    closed = true;
    channels.forEach(ManagedChannel::shutdownNow);
    var unused = eventLoops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }
}
