package io.capstan.server.security;

import io.capstan.runtime.Ticker;
import io.capstan.transport.PeerCertificates;
import io.capstan.util.TlsFailures;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An observer of new connections to the gRPC port. It logs why a TLS handshake failed, which gRPC
 * does not report, and registers the other connections for revocation. Thread-safe.
 */
public final class InboundHandshakes implements Consumer<Channel> {
  private static final Logger LOG = LoggerFactory.getLogger(InboundHandshakes.class);
  private static final byte TLS_HANDSHAKE_RECORD = 22;

  // Unauthenticated callers cause these lines, so their number and length are limited.
  private static final Duration WINDOW = Duration.ofMinutes(1);
  private static final int LINES_PER_WINDOW = 10;
  private static final int LINE_MAX = 500;

  private final Optional<RevocableConnections> open;
  private final Ticker ticker;
  private final Set<String> logged = new HashSet<>();
  private long windowStartNanos;

  /** Creates an observer. {@code open} is empty if the node does not use TLS. */
  public InboundHandshakes(Optional<RevocableConnections> open, Ticker ticker) {
    this.open = open;
    this.ticker = ticker;
    this.windowStartNanos = ticker.nanos();
  }

  @Override
  public void accept(Channel channel) {
    channel
        .pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object message) {
                ByteBuf first = (ByteBuf) message;
                observe(channel, first.getByte(first.readerIndex()) == TLS_HANDSHAKE_RECORD);
                context.pipeline().remove(this);
                context.fireChannelRead(message);
              }
            });
  }

  private void observe(Channel channel, boolean peerUsesTls) {
    String address = CallerInterceptor.address(channel.remoteAddress());
    if (open.isPresent()) {
      SslHandler tls = channel.pipeline().get(SslHandler.class);
      var unused =
          tls.handshakeFuture()
              .addListener(handshake -> {
                if (handshake.isSuccess()) {
                  open.get().accepted(channel, PeerCertificates.of(tls.engine().getSession()));
                } else {
                  TlsFailures.describe(handshake.cause()).ifPresent(cause -> log(address, cause));
                }
              });
    } else if (peerUsesTls) {
      log(address, "the peer uses TLS, but this node has no certificates");
    }
  }

  private synchronized void log(String address, String cause) {
    if (ticker.nanos() - windowStartNanos > WINDOW.toNanos()) {
      logged.clear();
      windowStartNanos = ticker.nanos();
    }
    String line = address + ": " + cause.substring(0, Math.min(cause.length(), LINE_MAX));
    if (logged.size() < LINES_PER_WINDOW && logged.add(line)) {
      LOG.warn("Cannot accept a connection from {}", line);
    }
  }
}
