package io.capstan.jepsen.network.proxy;

import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.FaultyNetwork.Canary;
import io.capstan.jepsen.network.Link;
import io.capstan.runtime.Ticker;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/**
 * A gRPC stream of probe messages (canaries) on each link, and the single server that receives them
 * all. Canaries show how faults affect the nodes' own streams, without involving the nodes.
 *
 * <p>Thread safety: {@link #start} and {@link #close} must be called from one thread; {@link
 * #newest} and {@link #healed} may be called from any thread.
 */
final class Canaries implements AutoCloseable {
  private static final String SERVICE = "capstan.canary.Canaries";

  /** Full name of the gRPC method that canary streams call. */
  static final String METHOD = SERVICE + "/Beat";

  private final EventLoopGroup eventLoop;
  private final Ticker ticker;
  private final Server server;
  private final List<CanarySender> senders = new CopyOnWriteArrayList<>();
  private final Map<Link, Canary> newest = new ConcurrentHashMap<>();

  /** Starts the receiving server. No canaries are sent until {@link #start} is called. */
  Canaries(EventLoopGroup eventLoop, Ticker ticker) {
    this.eventLoop = eventLoop;
    this.ticker = ticker;
    this.server = listening();
    Sockets.logFailure(
        eventLoop
            .next()
            .scheduleAtFixedRate(
                () -> senders.forEach(CanarySender::send),
                FaultyNetwork.CANARY_MILLIS,
                FaultyNetwork.CANARY_MILLIS,
                TimeUnit.MILLISECONDS));
  }

  private Server listening() {
    try {
      return NettyServerBuilder.forAddress(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
          .bossEventLoopGroup(eventLoop)
          .workerEventLoopGroup(eventLoop)
          .channelType(NioServerSocketChannel.class)
          .directExecutor()
          .addService(
              ServerServiceDefinition.builder(SERVICE)
                  .addMethod(Frames.method(METHOD), this::receive)
                  .build())
          .build()
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start the canary server", e);
    }
  }

  /** Returns the address of the receiving server. */
  InetSocketAddress address() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), server.getPort());
  }

  /**
   * Starts sending canaries on a link until this instance is closed.
   *
   * @param address the link's proxy address, which forwards to {@link #address}
   */
  void start(Link link, InetSocketAddress address) {
    var channel =
        NettyChannelBuilder.forAddress(address)
            .eventLoopGroup(eventLoop)
            .channelType(NioSocketChannel.class)
            .directExecutor()
            .usePlaintext()
            .disableRetry()
            .build();
    senders.add(new CanarySender(senders.size(), link, channel, ticker));
  }

  private ServerCall.Listener<byte[]> receive(ServerCall<byte[], byte[]> call, Metadata headers) {
    call.request(Integer.MAX_VALUE);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(byte[] message) {
        arrived(message);
      }
    };
  }

  private void arrived(byte[] message) {
    long now = ticker.nanos();
    ByteBuffer fields = ByteBuffer.wrap(message);
    CanarySender sender = senders.get(fields.getInt());
    sender.arrived(fields.getLong());
    long travelled = now - fields.getLong();
    newest.merge(
        sender.link(),
        new Canary(now, travelled, 1),
        (last, one) -> new Canary(now, travelled, last.arrived() + 1));
  }

  /** Returns the latest canary of each link on which one has arrived. */
  Map<Link, Canary> newest() {
    return Map.copyOf(newest);
  }

  /** Notifies the senders that the links have healed. */
  void healed() {
    eventLoop.next().execute(() -> senders.forEach(CanarySender::healed));
  }

  @Override
  public void close() {
    senders.forEach(CanarySender::close);
    server.shutdownNow();
  }
}
