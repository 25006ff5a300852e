package io.capstan.server.http;

import io.capstan.runtime.Threads;
import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.FixedRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.SocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpServerCodec;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

/**
 * An HTTP/1.1 server on one Netty event loop. No thread ever waits for a client: the handler sees
 * only complete requests, and responses are written asynchronously. Thread-safe.
 */
public final class HttpServer implements AutoCloseable {
  /** The application behind a server. */
  @FunctionalInterface
  public interface Handler {
    /**
     * Starts serving a request. Runs on the event loop and must not block. The server cancels the
     * future if the connection closes, and responds with status 500 if it fails.
     */
    CompletableFuture<Response> handle(Request request);
  }

  private static final int STOP_SECONDS = 5;

  /** The input that one connection may deliver per turn of the event loop. */
  private static final int READ_BYTES = 8 << 10;

  private final Optional<SSLContext> tls;
  private final HttpLimits limits;
  private final Handler handler;
  private final OpenConnections connections;
  private final EventLoopGroup eventLoop;
  private final FairExecutor handshakes;

  /**
   * Creates a server, whose threads' names start with {@code name}. It serves plain HTTP if {@code
   * tls} is empty.
   */
  public HttpServer(String name, Optional<SSLContext> tls, HttpLimits limits, Handler handler) {
    this.tls = tls;
    this.limits = limits;
    this.handler = handler;
    this.connections = new OpenConnections(limits);
    this.eventLoop =
        new MultiThreadIoEventLoopGroup(
            1, Threads.unblocked(name + "-io"), NioIoHandler.newFactory());
    this.handshakes = new FairExecutor(name + "-tls", 1);
  }

  /** Starts accepting connections, and returns the bound port. */
  public int listen(InetSocketAddress address) throws IOException {
    if (address.isUnresolved()) {
      throw new IOException("Unresolved address");
    }
    ChannelFuture bound =
        new ServerBootstrap()
            .group(eventLoop)
            .channel(NioServerSocketChannel.class)
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childHandler(new Initializer())
            .bind(address)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new IOException(bound.cause().getMessage(), bound.cause());
    }
    return ((InetSocketAddress) bound.channel().localAddress()).getPort();
  }

  /** Closes the port and all connections, without waiting for responses. */
  @Override
  public void close() {
    eventLoop
        .shutdownGracefully(0, STOP_SECONDS, TimeUnit.SECONDS)
        .awaitUninterruptibly(STOP_SECONDS, TimeUnit.SECONDS);
    handshakes.close();
  }

  private final class Initializer extends ChannelInitializer<SocketChannel> {
    @Override
    protected void initChannel(SocketChannel channel) {
      String address = channel.remoteAddress().getAddress().getHostAddress();
      channel
          .config()
          .setRecvByteBufAllocator(new FixedRecvByteBufAllocator(READ_BYTES).maxMessagesPerRead(1));
      tls.ifPresent(context -> channel.pipeline().addLast(tlsHandler(context, channel, address)));
      channel
          .pipeline()
          .addLast(
              new HttpServerCodec(BoundedHeaders.decoderConfig()),
              new HttpConnection(channel, address, limits, connections, handler));
    }
  }

  private SslHandler tlsHandler(SSLContext context, Channel channel, String address) {
    SSLEngine engine = context.createSSLEngine();
    engine.setUseClientMode(false);
    return new TlsHandler(engine, channel, address, handshakes);
  }
}
