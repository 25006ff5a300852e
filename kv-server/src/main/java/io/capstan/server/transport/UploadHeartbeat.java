package io.capstan.server.transport;

import io.capstan.runtime.Ticker;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Settings;
import java.util.concurrent.TimeUnit;

/**
 * A heartbeat of one empty SETTINGS frame per second while data arrives. On a slow link, a client's
 * probe waits behind its upload, and the client would otherwise close the connection as silent.
 *
 * <p>Must be the first handler of its pipeline. Confined to the connection's event loop.
 */
final class UploadHeartbeat extends ChannelInboundHandlerAdapter {
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The bytes between two readings of the clock, so that small requests rarely pay for one. */
  private static final int CHECK_BYTES = 4096;

  private final Ticker ticker;
  private long lastNanos;
  private int uncheckedBytes;

  UploadHeartbeat(Ticker ticker) {
    this.ticker = ticker;
    this.lastNanos = ticker.nanos();
  }

  @Override
  public void channelRead(ChannelHandlerContext socket, Object bytes) {
    uncheckedBytes += ((ByteBuf) bytes).readableBytes();
    socket.fireChannelRead(bytes);
    if (uncheckedBytes >= CHECK_BYTES) {
      uncheckedBytes = 0;
      long now = ticker.nanos();
      if (now - lastNanos >= INTERVAL_NANOS && socket.channel().isWritable()) {
        lastNanos = now;
        send(socket);
      }
    }
  }

  /** Bypasses the encoder, which would retain each frame until the client acknowledges it. */
  private static void send(ChannelHandlerContext socket) {
    ChannelHandlerContext http2 = socket.pipeline().context(Http2ConnectionHandler.class);
    if (http2 != null && http2.handler() instanceof Http2ConnectionHandler handler) {
      var unused =
          handler
              .encoder()
              .frameWriter()
              .writeSettings(http2, new Http2Settings(), http2.newPromise());
      http2.flush();
    }
  }
}
