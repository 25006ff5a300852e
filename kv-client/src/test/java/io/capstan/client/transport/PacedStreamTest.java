package io.capstan.client.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.Get;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.RequestContext;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.RequestId;
import io.capstan.v1.ResponseFrame;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The frames of a stream with an {@link UpdatePacer}, on a writer whose timeouts never fire. */
class PacedStreamTest {
  private final Node node = new Node();
  private final Writer writer = new Writer();
  private final String name = InProcessServerBuilder.generateName();
  private final Server server =
      InProcessServerBuilder.forName(name).directExecutor().addService(node).build();
  private final ManagedChannel channel =
      InProcessChannelBuilder.forName(name).directExecutor().build();
  private final NodeStream stream = new NodeStream(channel, () -> {}, writer, new Ignored());

  @BeforeEach
  void sendGetsAndWrites() throws IOException {
    server.start();
    for (int i = 0; i < UpdatePacer.OPERATIONS_MIN; i++) {
      send(i % 2 == 0);
    }
    assertEquals(1, framesSent());
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
    writer.shutdownNow();
  }

  @Test
  void requestsForASaturatedNodeShareOneFrameAfterItsWritesAreAnswered() {
    node.answer(Operation::hasGet, true);
    send(true);
    assertEquals(1, framesSent());
    send(false);
    assertEquals(1, framesSent());
    node.answer(Operation::hasCompareAndSet, true);
    assertEquals(2, framesSent());
    assertEquals(2, node.frames.get(1).getItemsCount());
  }

  @Test
  void requestsForAnyOtherNodeLeaveAtOnce() {
    node.answer(Operation::hasGet, false);
    send(true);
    assertEquals(2, framesSent());
  }

  private void send(boolean isWrite) {
    var header =
        new AttemptHeader(
            OperationHeader.newBuilder().setLevel(Level.LEVEL_STRONG).build(),
            0,
            null,
            ByteString.EMPTY,
            ByteString.EMPTY,
            isWrite ? RequestId.getDefaultInstance() : null);
    Operation.Builder operation =
        isWrite
            ? Operation.newBuilder().setCompareAndSet(CompareAndSet.getDefaultInstance())
            : Operation.newBuilder().setGet(Get.getDefaultInstance());
    stream.send(new Exchange(header, operation.build(), 0, new Ignored()));
  }

  private int framesSent() {
    while (!writer.tasks.isEmpty()) {
      writer.tasks.remove().run();
    }
    return node.frames.size();
  }

  private static final class Writer extends ScheduledThreadPoolExecutor {
    final Queue<Runnable> tasks = new ArrayDeque<>();

    Writer() {
      super(1);
    }

    @Override
    public void execute(Runnable task) {
      tasks.add(task);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
      return super.schedule(task, 1, TimeUnit.DAYS);
    }
  }

  private static final class Node extends KeyValueGrpc.KeyValueImplBase
      implements StreamObserver<RequestFrame> {
    final List<RequestFrame> frames = new ArrayList<>();
    private StreamObserver<ResponseFrame> responses;

    /** Answers some operations of the first frame. */
    void answer(Predicate<Operation> chosen, boolean saturated) {
      var response = ResponseFrame.newBuilder().setSaturated(saturated);
      frames.get(0).getItemsList().stream()
          .filter(item -> chosen.test(item.getOperation()))
          .forEach(item -> response.addItemsBuilder().setId(item.getId()));
      responses.onNext(response.build());
    }

    @Override
    public StreamObserver<RequestFrame> pipeline(StreamObserver<ResponseFrame> opened) {
      responses = opened;
      return this;
    }

    @Override
    public void onNext(RequestFrame frame) {
      frames.add(frame);
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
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
