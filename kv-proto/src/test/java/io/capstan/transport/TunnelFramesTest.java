package io.capstan.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.v1.TunnelFrame;
import org.junit.jupiter.api.Test;

class TunnelFramesTest {
  private final TunnelFrames sender = new TunnelFrames();
  private final TunnelFrames receiver = new TunnelFrames();

  @Test
  void aGapOrARepetitionIsRefused() {
    TunnelFrame first = sender.wrap(ByteString.copyFromUtf8("ab"));
    TunnelFrame second = sender.wrap(ByteString.copyFromUtf8("c"));
    assertThrows(CapstanException.class, () -> receiver.unwrap(second));
    assertEquals(2, receiver.unwrap(first).readableBytes());
    assertThrows(CapstanException.class, () -> receiver.unwrap(first));
    assertEquals(1, receiver.unwrap(second).readableBytes());
  }

  @Test
  void aFrameOverTheLimitIsRefused() {
    TunnelFrame large = sender.wrap(ByteString.copyFrom(new byte[TunnelFrames.DATA_BYTES_MAX + 1]));
    assertThrows(CapstanException.class, () -> receiver.unwrap(large));
  }
}
