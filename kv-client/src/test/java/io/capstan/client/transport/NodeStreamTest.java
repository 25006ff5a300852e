package io.capstan.client.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.v1.Get;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.RequestContext;
import io.capstan.v1.ResponseFrame;
import io.grpc.ManagedChannel;
import io.grpc.inprocess.InProcessChannelBuilder;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class NodeStreamTest {
  private static final Operation GET =
      Operation.newBuilder().setGet(Get.getDefaultInstance()).build();
  private static final Operation PUT =
      Operation.newBuilder().setPut(Put.getDefaultInstance()).build();

  private final ManagedChannel channel = InProcessChannelBuilder.forName("no-node").build();
  private final Queue<Runnable> writes = new ArrayDeque<>();
  private final NodeStream stream =
      new NodeStream(channel, channel::resetConnectBackoff, writes::add, new Ignored());

  @AfterEach
  void close() {
    stream.close();
    channel.shutdownNow();
  }

  @Test
  void aFrameIsOpenUntilItHasEnoughGetsOrIsWritten() {
    send(PUT, 200);
    send(GET, NodeStream.GETS_PER_FRAME - 1);
    assertTrue(stream.hasOpenFrame());

    send(GET, 1);
    assertFalse(stream.hasOpenFrame());
    assertEquals(NodeStream.GETS_PER_FRAME, stream.inFlight());

    writes.remove().run();
    assertFalse(stream.hasOpenFrame());
    send(GET, 1);
    assertTrue(stream.hasOpenFrame());
  }

  private void send(Operation operation, int count) {
    for (int i = 0; i < count; i++) {
      stream.send(
          new Exchange(
              FramePackerTest.split(OperationHeader.getDefaultInstance()),
              operation,
              0,
              new Ignored()));
    }
  }

  private static final class Ignored implements StreamEvents, Exchange.Listener {
    @Override
    public RequestContext context() {
      return RequestContext.getDefaultInstance();
    }

    @Override
    public void frameArrived(ResponseFrame frame) {}

    @Override
    public void answered(ResponseFrame.Item answer) {}

    @Override
    public void lost(boolean sent, CapstanException cause) {}
  }
}
