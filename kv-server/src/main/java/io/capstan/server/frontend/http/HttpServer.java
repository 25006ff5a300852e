package io.capstan.server.frontend.http;

import io.capstan.runtime.Threads;
import io.capstan.server.observability.metrics.ClientRequest;
import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.group.ChannelGroup;
import io.grpc.netty.shaded.io.netty.channel.group.DefaultChannelGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.SocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * An HTTP/1.1 server on Netty event loops. No thread ever waits for a client: the handler sees only
 * complete requests, and responses are written asynchronously. Thread-safe.
 */
public final class HttpServer implements AutoCloseable {
  /** The application behind a server. */
  @FunctionalInterface
  public interface Handler {
    /**
     * Starts serving a request. Runs on the event loop and must not block. The server cancels the
     * future if the connection closes, and responds with status 500 if it fails. The handler must
     * close a stream that it cannot deliver because the future was canceled.
     */
    CompletableFuture<WebResponse> handle(WebRequest request);

    /**
     * Begins a request in the metrics. The server records its outcome. The path may be malformed.
     */
    default ClientRequest count(String method, String rawPath) {
      return ClientRequest.UNCOUNTED;
    }

    /** Decides whether to read the body of a request. {@code head} has an empty body. */
    default HeaderDecision admit(WebRequest head) {
      return new HeaderDecision.Accepted(Integer.MAX_VALUE, this);
    }

    /** Returns true if a request's response has no deadline, and draining must not wait for it. */
    default boolean waitsIndefinitely(WebRequest head) {
      return false;
    }

    /** Formats an error that the server has detected. The path of {@code head} may be malformed. */
    default WebResponse reject(WebRequest head, int status, String message) {
      return WebResponse.text(status, message + "\n");
    }
  }

  private static final int STOP_SECONDS = 5;

  private final Optional<ServerTls> tls;
  private final HttpService service;
  private final EventLoopGroup eventLoops;
  private final ChannelGroup channels;
  private final FairExecutor handshakes;

  /**
   * Creates a server, whose threads' names start with {@code name}. It serves plain HTTP if {@code
   * tls} is empty.
   */
  public HttpServer(
      String name, int loops, Optional<ServerTls> tls, HttpLimits limits, Handler handler) {
    this.tls = tls;
    this.service = new HttpService(limits, handler);
    this.eventLoops =
        new MultiThreadIoEventLoopGroup(
            loops, Threads.unblocked(name + "-io"), NioIoHandler.newFactory());
    this.channels = new DefaultChannelGroup(eventLoops.next(), /* stayClosed= */ true);
    this.handshakes = new FairExecutor(name + "-tls", loops);
  }

  /** Starts accepting connections, and returns the bound port. */
  public int listen(InetSocketAddress address) throws IOException {
    if (address.isUnresolved()) {
      throw new IOException("Unresolved address");
    }
    ChannelFuture bound =
        new ServerBootstrap()
            .group(eventLoops)
            .channel(NioServerSocketChannel.class)
            .childHandler(new Initializer())
            .bind(address)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new IOException(bound.cause().getMessage(), bound.cause());
    }
    channels.add(bound.channel());
    return ((InetSocketAddress) bound.channel().localAddress()).getPort();
  }

  /** See {@link HttpService#drain}. */
  public boolean drain(Duration timeout) {
    return service.drain(timeout);
  }

  /** Closes the port and all connections, without waiting for responses. */
  @Override
  public void close() {
    // Shutting down a busy event loop can leave its channels open.
    channels.close().awaitUninterruptibly(STOP_SECONDS, TimeUnit.SECONDS);
    eventLoops
        .shutdownGracefully(0, STOP_SECONDS, TimeUnit.SECONDS)
        .awaitUninterruptibly(STOP_SECONDS, TimeUnit.SECONDS);
    handshakes.close();
  }

  private final class Initializer extends ChannelInitializer<SocketChannel> {
    @Override
    protected void initChannel(SocketChannel channel) {
      tls.ifPresent(config -> channel.pipeline().addLast(config.newHandler(channel, handshakes)));
      service.serve(channel);
      channels.add(channel);
    }
  }
}
