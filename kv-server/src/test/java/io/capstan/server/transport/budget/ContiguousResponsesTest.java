package io.capstan.server.transport.budget;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ContiguousResponsesTest {
  @Test
  void eachStreamsDataFollowsItsHeaders() {
    var streams = new Http2ChannelDuplexHandler() {};
    var channel = new EmbeddedChannel(Http2FrameCodecBuilder.forClient().build(), streams);
    ContiguousResponses.install(channel);
    channel.flush();
    channel.releaseOutbound();
    for (int i = 0; i < 2; i++) {
      var stream = streams.newStream();
      var unused =
          channel.write(new DefaultHttp2HeadersFrame(new DefaultHttp2Headers()).stream(stream));
      unused = channel.write(new DefaultHttp2DataFrame(Unpooled.copyInt(i)).stream(stream));
    }
    channel.flush();
    assertEquals(List.of(3, 3, 5, 5), streamsOfFrames(channel));
    channel.finishAndReleaseAll();
  }

  private static List<Integer> streamsOfFrames(EmbeddedChannel channel) {
    ByteBuf frames =
        Unpooled.copiedBuffer(
            channel.outboundMessages().stream().map(ByteBuf.class::cast).toArray(ByteBuf[]::new));
    List<Integer> streams = new ArrayList<>();
    while (frames.isReadable()) {
      int length = frames.readMedium();
      streams.add(frames.skipBytes(2).readInt());
      frames.skipBytes(length);
    }
    return streams;
  }
}
