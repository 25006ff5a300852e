package io.capstan.transport;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.TunnelFrame;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;

/** The framing at one end of a tunnel. Not thread-safe. */
public final class TunnelFrames {
  public static final int DATA_BYTES_MAX = 64 << 10;

  private long sent;
  private long received;

  /** Returns the next outbound frame, for at most {@link #DATA_BYTES_MAX} bytes. */
  public TunnelFrame wrap(ByteString data) {
    TunnelFrame frame = TunnelFrame.newBuilder().setOffset(sent).setData(data).build();
    sent += data.size();
    return frame;
  }

  /** Returns an inbound frame's data. Throws MALFORMED_FRAME if it is too large or out of order. */
  public ByteBuf unwrap(TunnelFrame frame) {
    int size = frame.getData().size();
    if (frame.getOffset() != received || size > DATA_BYTES_MAX) {
      throw CapstanException.of(
          Failure.MALFORMED_FRAME,
          "a tunnel frame has %d bytes at offset %d; expected at most %d at offset %d"
              .formatted(size, frame.getOffset(), DATA_BYTES_MAX, received));
    }
    received += size;
    return Unpooled.wrappedBuffer(frame.getData().toByteArray());
  }
}
