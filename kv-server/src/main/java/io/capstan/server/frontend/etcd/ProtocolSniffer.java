package io.capstan.server.frontend.etcd;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A handler that tells HTTP/2 from HTTP/1.1 by a connection's first decrypted bytes. It installs
 * that protocol's handlers, passes the bytes on and leaves the pipeline. Confined to the event
 * loop.
 */
final class ProtocolSniffer extends ByteToMessageDecoder {
  private static final Logger LOG = LoggerFactory.getLogger(ProtocolSniffer.class);

  /** "PRI ", which starts the HTTP/2 connection preface and is reserved as a method name. */
  private static final int HTTP2_PREFACE = 0x50524920;

  /** The time for the TLS handshake and the first bytes. */
  private static final int TIMEOUT_SECONDS = 20;

  private final Runnable installHttp2;
  private final Runnable installHttp1;
  private Future<?> timeout = new CompletableFuture<>();

  ProtocolSniffer(Runnable installHttp2, Runnable installHttp1) {
    this.installHttp2 = installHttp2;
    this.installHttp1 = installHttp1;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    timeout = context.executor().schedule(() -> close(context), TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  protected void handlerRemoved0(ChannelHandlerContext context) {
    timeout.cancel(false);
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf input, List<Object> output) {
    // A revoked client is disconnected right after its handshake, but its request may be here.
    if (input.readableBytes() >= Integer.BYTES && context.channel().isActive()) {
      (input.getInt(input.readerIndex()) == HTTP2_PREFACE ? installHttp2 : installHttp1).run();
      context.pipeline().remove(this);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("Closing the connection from {}", context.channel().remoteAddress(), cause);
    close(context);
  }

  private static void close(ChannelHandlerContext context) {
    var unused = context.close();
  }
}
