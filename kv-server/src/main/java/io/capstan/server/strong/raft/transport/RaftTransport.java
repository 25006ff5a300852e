package io.capstan.server.strong.raft.transport;

import io.capstan.peer.v1.RaftGrpc;
import io.capstan.server.observability.logging.Audit;
import io.capstan.server.transport.budget.BoundedParser;
import io.capstan.transport.HttpProxy;
import io.capstan.transport.PeerCertificates;
import io.capstan.transport.SystemNameResolverProvider;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptor;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerCredentials;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The configuration of a node's Raft sockets.
 *
 * @param accepted sees each inbound connection before gRPC does
 * @param addresses maps a peer id to its current {@code host:port}, or to empty to use the address
 *     in the group's log; must not block
 */
public record RaftTransport(
    ServerCredentials inbound,
    ChannelCredentials outbound,
    Consumer<Channel> accepted,
    Function<String, Optional<String>> addresses,
    Interceptor interceptor,
    List<ClientInterceptor> outboundCalls) {
  /** Holds a nearly full frame followed by the largest entry. */
  private static final int MESSAGE_BYTES_MAX = 8 << 20;

  /** The limit on unread bytes per connection. A fixed window needs no pings to size it. */
  static final int WINDOW_BYTES = 8 << 20;

  /**
   * The limit per connection. The {@link LegacyProtocol} needs a few calls for each of 65 groups.
   */
  private static final int CALLS_MAX = 1024;

  /** Shorter than a request's timeout, so that a host's second address is tried too. */
  private static final int CONNECT_MILLIS = 1500;

  /** The silence after which an inbound connection is pinged, to release those of dead peers. */
  private static final int PING_SECONDS = 120;

  /** A hook around the delivery of each request to Ratis, with which tests inject faults. */
  public interface Interceptor {
    Interceptor NONE = new Interceptor() {};

    /** Returns true if intercepting an append can block, which the event loop must not. */
    default boolean mayBlock() {
      return false;
    }

    /** Returns the reply to a request. The delivery may complete on the log writer. */
    default <R> CompletableFuture<R> intercept(
        Object request, Supplier<CompletableFuture<R>> delivery) {
      return delivery.get();
    }
  }

  /** Returns a plaintext transport, for trusted networks only. */
  public static RaftTransport plaintext() {
    return of(
        InsecureServerCredentials.create(), InsecureChannelCredentials.create(), connection -> {});
  }

  public static RaftTransport of(
      ServerCredentials inbound, ChannelCredentials outbound, Consumer<Channel> accepted) {
    return new RaftTransport(
        inbound, outbound, accepted, peerId -> Optional.empty(), Interceptor.NONE, List.of());
  }

  public RaftTransport withAddresses(Function<String, Optional<String>> other) {
    return new RaftTransport(inbound, outbound, accepted, other, interceptor, outboundCalls);
  }

  public RaftTransport withInterceptor(Interceptor other) {
    return new RaftTransport(inbound, outbound, accepted, addresses, other, outboundCalls);
  }

  public RaftTransport withOutboundCalls(List<ClientInterceptor> other) {
    return new RaftTransport(inbound, outbound, accepted, addresses, interceptor, other);
  }

  /** Creates a channel whose callbacks run as tasks of the loop. */
  ManagedChannel connect(String address, RaftLoop loop) {
    return NettyChannelBuilder.forTarget(SystemNameResolverProvider.target(address), outbound)
        .eventLoopGroup(loop.netty())
        .channelType(NioSocketChannel.class)
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
        .executor(loop)
        .proxyDetector(HttpProxy.detector().orElse(null))
        .intercept(outboundCalls)
        .disableRetry()
        .flowControlWindow(WINDOW_BYTES)
        .build();
  }

  /** Starts a server for both the shared stream and the {@link LegacyProtocol}. */
  public Server listen(Endpoint address, RaftHandler handler, RaftLoop loop) throws IOException {
    return NettyServerBuilder.forAddress(
            new InetSocketAddress(address.host(), address.port()), inbound)
        .bossEventLoopGroup(loop.netty())
        .workerEventLoopGroup(loop.netty())
        .channelFactory(this::listeningChannel)
        .directExecutor()
        .maxInboundMessageSize(MESSAGE_BYTES_MAX)
        .flowControlWindow(WINDOW_BYTES)
        .maxConcurrentCallsPerConnection(CALLS_MAX)
        .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
        .addStreamTracerFactory(ReceiveProgress.factory(loop))
        .intercept(new PeersOnly(!(inbound instanceof InsecureServerCredentials)))
        .addService(
            ServerServiceDefinition.builder(RaftGrpc.SERVICE_NAME)
                .addMethod(
                    BoundedParser.unparsed(RaftGrpc.getExchangeMethod()),
                    (call, headers) -> new InboundStream(call, handler, loop))
                .build())
        .addService(LegacyProtocol.service(handler, loop))
        .build()
        .start();
  }

  private NioServerSocketChannel listeningChannel() {
    var listening = new NioServerSocketChannel();
    listening
        .pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object connection) {
                accepted.accept((Channel) connection);
                context.fireChannelRead(connection);
              }
            });
    return listening;
  }

  /**
   * An interceptor that admits only nodes to the Raft port.
   *
   * @param tls whether callers need a certificate, which the handshake has verified to be a node's
   */
  private record PeersOnly(boolean tls) implements ServerInterceptor {
    @Override
    public <Q, P> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
      if (!tls || hasCertificate(call)) {
        return next.startCall(call, headers);
      }
      String reason = "only nodes may call this port";
      Audit.refused(
          "an unauthenticated caller",
          address(call),
          call.getMethodDescriptor().getFullMethodName(),
          reason);
      call.close(Status.PERMISSION_DENIED.withDescription(reason), new Metadata());
      return new ServerCall.Listener<>() {};
    }

    private static String address(ServerCall<?, ?> call) {
      return call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)
              instanceof InetSocketAddress remote
          ? remote.getAddress().getHostAddress()
          : "";
    }

    private static boolean hasCertificate(ServerCall<?, ?> call) {
      return !PeerCertificates.of(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION))
          .isEmpty();
    }
  }
}
