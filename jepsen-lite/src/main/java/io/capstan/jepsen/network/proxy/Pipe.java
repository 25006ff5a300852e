package io.capstan.jepsen.network.proxy;

import io.capstan.jepsen.network.DroppedConnections;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import io.grpc.netty.shaded.io.netty.channel.socket.SocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * One direction of a proxied connection, which copies bytes from one socket to the other through a
 * {@link LinkGate}.
 *
 * <p>At most about {@value #BUFFERED_BYTES_MAX} bytes are buffered besides those in transit; beyond
 * that, TCP backpressure slows the sender. Closing a connection also goes through the link, so the
 * peer does not see the close while the link is cut.
 *
 * <p>Confined to the network's event loop.
 */
final class Pipe extends ChannelInboundHandlerAdapter {
  private static final int BUFFERED_BYTES_MAX = 256 << 10;

  private final LinkGate link;
  private final SocketChannel target;
  private int bufferedBytes;
  private @Nullable DroppedConnections dropped;

  Pipe(LinkGate link, SocketChannel target) {
    this.link = link;
    this.target = target;
  }

  /** Discards all further bytes, and hides the closing of the source from the target. */
  void drop(DroppedConnections evidence) {
    dropped = evidence;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf piece = copyAndRelease((ByteBuf) message);
    if (dropped != null) {
      dropped.discard(piece.readableBytes());
      context.read();
      return;
    }
    bufferedBytes += piece.readableBytes();
    link.pass(() -> write(context.channel(), piece));
    continueReading(context.channel());
  }

  /** Copies the bytes to an exactly sized buffer that needs no release, and releases the source. */
  private static ByteBuf copyAndRelease(ByteBuf bytes) {
    byte[] copy = ByteBufUtil.getBytes(bytes);
    bytes.release();
    return Unpooled.wrappedBuffer(copy);
  }

  private void continueReading(Channel source) {
    if (bufferedBytes < BUFFERED_BYTES_MAX + link.transitBytesMax()) {
      source.read();
    }
  }

  private void write(Channel source, ByteBuf piece) {
    int length = piece.readableBytes();
    // A failed write means that the target has closed. The opposite pipe propagates that to the
    // source.
    Sockets.whenDone(
        target.writeAndFlush(piece),
        written -> {
          bufferedBytes -= length;
          if (written.isSuccess()) {
            continueReading(source);
          }
        });
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event != ChannelInputShutdownEvent.INSTANCE) {
      return;
    }
    if (dropped != null) {
      Sockets.close(context.channel());
    } else {
      // Shutting down the output would discard the writes that are still queued.
      link.pass(() ->
          Sockets.whenDone(
              target.writeAndFlush(Unpooled.EMPTY_BUFFER),
              flushed -> end((SocketChannel) context.channel())));
    }
  }

  /** Propagates a half-close, and closes both sockets once both directions are shut down. */
  private void end(SocketChannel source) {
    // A failure means that the target has closed, which the opposite pipe propagates.
    Sockets.whenDone(target.shutdownOutput(), done -> {});
    if (source.isOutputShutdown()) {
      Sockets.close(source);
      Sockets.close(target);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    if (dropped != null) {
      return;
    }
    link.pass(() -> Sockets.close(target));
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable reset) {
    Sockets.close(context.channel());
  }
}
