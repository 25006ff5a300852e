package io.capstan.server.frontend.http;

import io.capstan.runtime.Futures;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * The TLS layer of a connection. Handshake computations run outside the event loop, where they
 * would delay every other connection.
 */
final class TlsHandler extends SslHandler {
  /** The limit on undecrypted input, which Netty accumulates while a handshake step is queued. */
  private static final int BUFFERED_BYTES_MAX = 128 << 10;

  TlsHandler(SSLEngine engine, Channel channel, String address, FairExecutor handshakes) {
    super(
        engine,
        step ->
            cancelOnClose(
                channel,
                handshakes.submit(address, () -> CompletableFuture.runAsync(step, Runnable::run))));
    setHandshakeTimeoutMillis(0); // The connection's deadline covers the handshake.
  }

  private static void cancelOnClose(Channel channel, CompletableFuture<Void> step) {
    ChannelFutureListener cancel = closed -> step.cancel(false);
    var closeFuture = channel.closeFuture().addListener(cancel);
    Futures.onCompletion(
        step,
        (value, thrown) -> {
          var unusedFuture = closeFuture.removeListener(cancel);
        });
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) throws Exception {
    super.channelRead(context, bytes);
    if (actualReadableBytes() > BUFFERED_BYTES_MAX) {
      throw new SSLException(
          "more than " + BUFFERED_BYTES_MAX + " bytes arrived during a handshake");
    }
  }
}
