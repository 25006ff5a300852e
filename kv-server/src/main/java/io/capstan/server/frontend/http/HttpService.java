package io.capstan.server.frontend.http;

import io.capstan.runtime.Timers;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.FixedRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpServerCodec;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** HTTP/1.1 on connections that a listener has accepted, under shared limits. Thread-safe. */
public final class HttpService {
  /** The input that one connection may deliver per iteration of the event loop. */
  private static final int READ_BYTES = 8 << 10;

  private final HttpLimits limits;
  private final HttpServer.Handler handler;
  private final ConnectionLimits connections;

  public HttpService(HttpLimits limits, HttpServer.Handler handler) {
    this.limits = limits;
    this.handler = handler;
    this.connections = new ConnectionLimits(limits);
  }

  /** Appends the HTTP handlers to a connected channel's pipeline. Must run on its event loop. */
  public void serve(Channel channel) {
    channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    channel
        .config()
        .setRecvByteBufAllocator(new FixedRecvByteBufAllocator(READ_BYTES).maxMessagesPerRead(1));
    channel
        .pipeline()
        .addLast(
            new HttpServerCodec(BoundedHeaders.decoderConfig()),
            new HttpConnection(channel, address(channel), limits, connections, handler));
  }

  /**
   * Ends the streams and blocks until the requests in flight have been answered. Later requests
   * still reach the handler, and every response closes its connection.
   *
   * @return false if the timeout passed first
   */
  public boolean drain(Duration timeout) {
    var drained =
        CompletableFuture.allOf(
                connections.startDraining().stream()
                    .map(HttpConnection::drain)
                    .toArray(CompletableFuture[]::new))
            .handle((done, failure) -> true);
    return Timers.system().completeAfter(timeout, drained, false).join();
  }

  static String address(Channel channel) {
    return channel.remoteAddress() instanceof InetSocketAddress remote
        ? remote.getAddress().getHostAddress()
        : "";
  }
}
