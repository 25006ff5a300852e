package io.capstan.jepsen.network.proxy;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.capstan.jepsen.cluster.NodePlan;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import io.grpc.netty.shaded.io.netty.channel.socket.SocketChannel;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The HTTP CONNECT proxy (RFC 9110, section 9.3.6) through which one node opens its connections.
 * The proxy's port identifies the source and the requested port the destination, so all nodes can
 * share one IP address. gRPC honors Java's proxy properties, so nodes need no setting.
 *
 * <p>Requests are handled on the network's event loop, which closes the proxy when it shuts down.
 */
final class ConnectProxy {
  private static final int REQUEST_CHARS_MAX = 4096;
  private static final int BACKLOG = 128;
  private static final Pattern REQUEST_LINE =
      Pattern.compile("CONNECT \\S+:(\\d{1,5}) HTTP/1\\.[01]\r\n");

  private final IntFunction<Optional<ProxiedPort>> routes;
  private final int port;

  /**
   * Starts the proxy, on any free port if {@code listenPort} is 0. It refuses the ports for which
   * {@code routes} returns nothing.
   */
  ConnectProxy(
      EventLoopGroup eventLoop, int listenPort, IntFunction<Optional<ProxiedPort>> routes) {
    this.routes = routes;
    this.port =
        Sockets.listen(eventLoop, Sockets.loopback(listenPort), BACKLOG, this::accept)
            .localAddress()
            .getPort();
  }

  /**
   * Returns the system properties that send a JVM's connections here. The empty lists remove Java's
   * exemption of loopback addresses. Plain sockets arrive as SOCKS requests and are rejected, so
   * that a node cannot probe a peer's port across a partition.
   */
  Map<String, String> systemProperties() {
    return Map.of(
        "https.proxyHost",
        NodePlan.HOST,
        "https.proxyPort",
        Integer.toString(port),
        "http.nonProxyHosts",
        "",
        "socksProxyHost",
        NodePlan.HOST,
        "socksProxyPort",
        Integer.toString(port),
        "socksNonProxyHosts",
        "");
  }

  private void accept(SocketChannel opener) {
    opener.pipeline().addLast(new Handshake(opener));
    opener.read();
  }

  /** The handler of a connection until its request is answered. */
  private final class Handshake extends SimpleChannelInboundHandler<ByteBuf> {
    private final SocketChannel opener;
    private final StringBuilder request = new StringBuilder();

    Handshake(SocketChannel opener) {
      this.opener = opener;
    }

    @Override
    @SuppressWarnings("JdkObsolete") // hitEnd tells whether more input could still match
    protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
      request.append(bytes.toString(US_ASCII));
      Matcher line = REQUEST_LINE.matcher(request);
      boolean valid = line.lookingAt();
      int end = request.indexOf("\r\n\r\n");
      if (valid && end + 4 == request.length()) {
        routes
            .apply(Integer.parseInt(line.group(1)))
            .ifPresentOrElse(route -> route.tunnel(opener, this::confirm), this::refuse);
      } else if ((valid || line.hitEnd()) && end < 0 && request.length() < REQUEST_CHARS_MAX) {
        opener.read();
      } else {
        Sockets.close(opener);
      }
    }

    private void confirm() {
      opener.pipeline().remove(this);
      respond("200 OK");
    }

    private void refuse() {
      respond("502 Bad Gateway\r\nContent-Length: 0");
      Sockets.close(opener);
    }

    private void respond(String status) {
      ByteBuf response = Unpooled.copiedBuffer("HTTP/1.1 " + status + "\r\n\r\n", US_ASCII);
      Sockets.closeOnFailure(opener.writeAndFlush(response));
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (event == ChannelInputShutdownEvent.INSTANCE) {
        Sockets.close(opener);
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable reset) {
      Sockets.close(opener);
    }
  }
}
