package io.capstan.server.transport.budget;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;

/**
 * A handler that keeps the frames of each response together, as far as flow control allows. Netty
 * holds data back until a flush, so the headers of all responses would precede their messages, and
 * a client would wake a thread for both. Confined to the event loop.
 */
final class ContiguousResponses extends ChannelOutboundHandlerAdapter {
  private final Http2ConnectionHandler http2;

  private ContiguousResponses(Http2ConnectionHandler http2) {
    this.http2 = http2;
  }

  static void install(Channel channel) {
    channel
        .pipeline()
        .addLast(new ContiguousResponses(channel.pipeline().get(Http2ConnectionHandler.class)));
  }

  @Override
  public void write(ChannelHandlerContext context, Object command, ChannelPromise promise) {
    var unused = context.write(command, promise);
    try {
      http2.encoder().flowController().writePendingBytes();
    } catch (Http2Exception e) {
      http2.onError(context.pipeline().context(http2), true, e);
    }
  }
}
