package io.capstan.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ReplicaFrame;
import io.capstan.peer.v1.ReplicaRequest;
import io.grpc.stub.ClientCallStreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ReplicaStreamTest {
  private final CapstanException gone = CapstanException.of(Failure.UNAVAILABLE, "gone");
  private final ReplicaStream stream =
      new ReplicaStream(ReplicaFrame.getDefaultInstance(), 1 << 20);
  private final Call call = new Call();

  @Test
  void aStreamThatBreaksWhileAFrameIsPackedIsCancelledAfterThatFrame() {
    stream.beforeStart(call);
    stream.afterStart();
    call.beforeSending = () -> stream.abort(gone);

    CompletableFuture<?> answer = stream.send(ReplicaRequest.newBuilder()).toCompletableFuture();

    assertEquals(List.of("frame", "cancel"), call.events);
    assertSame(gone, assertThrows(CompletionException.class, answer::join).getCause());
  }

  @Test
  void aBrokenStreamIsCancelledOnceAndSendsNothing() {
    stream.beforeStart(call);
    stream.afterStart();
    stream.abort(gone);
    stream.onCompleted();

    assertTrue(
        stream.send(ReplicaRequest.newBuilder()).toCompletableFuture().isCompletedExceptionally());
    assertEquals(List.of("cancel"), call.events);
  }

  @Test
  void aLargeRequestIsSentInFragmentsAndKeepsItsPlace() throws Exception {
    ReplicaStream roomy = new ReplicaStream(ReplicaFrame.getDefaultInstance(), 16 << 20);
    ReplicaRequest.Builder large = ReplicaRequest.newBuilder();
    large.getPageBuilder().setPrefix(ByteString.copyFrom(new byte[5 << 20]));
    var unused = List.of(roomy.send(ReplicaRequest.newBuilder()), roomy.send(large));

    roomy.beforeStart(call);
    roomy.afterStart();
    var unusedToo = roomy.send(ReplicaRequest.newBuilder());

    assertEquals(
        List.of(1, 0, 0, 0, 1), call.frames.stream().map(ReplicaFrame::getRequestsCount).toList());
    assertEquals(
        List.of(false, false, false, true, false),
        call.frames.stream().map(ReplicaFrame::getLastFragment).toList());
    assertTrue(call.frames.stream().allMatch(frame -> frame.getSerializedSize() < 4 << 20));
    ByteString joined =
        ByteString.copyFrom(call.frames.stream().map(ReplicaFrame::getFragment).toList());
    assertEquals(large.setId(2).build(), ReplicaRequest.parseFrom(joined));
  }

  @Test
  void tinyRequestsAreChargedAFixedOverhead() {
    assertTrue(fill(ReplicaRequest.newBuilder()) <= 512);
  }

  @Test
  void largeRequestsLeaveRoomForSmallOnes() {
    assertTrue(
        fill(ReplicaRequest.newBuilder().setRead(ByteString.copyFrom(new byte[40_000]))) > 0);
    assertTrue(fill(ReplicaRequest.newBuilder()) > 50);
  }

  @Test
  void aRequestThatExpiresInTheQueueIsNeverSent() {
    stream.beforeStart(call);
    var expired = stream.send(ReplicaRequest.newBuilder()).toCompletableFuture();
    stream.expire(stream.lastId(), () -> gone);
    assertTrue(expired.isCompletedExceptionally());
    assertFalse(stream.hasQueued());

    stream.afterStart();
    assertEquals(List.of(), call.events);
  }

  @Test
  void aFlushThatOverlapsAnExpiryDoesNotSendTheFailedRequest() {
    stream.beforeStart(call);
    var unused =
        stream
            .send(ReplicaRequest.newBuilder())
            .whenComplete((answer, failure) -> stream.afterStart());
    stream.expire(stream.lastId(), () -> gone);

    assertTrue(stream.isOpen());
    assertEquals(List.of(), call.events);
  }

  @Test
  void anExceptionWhileSendingBreaksTheStreamAndFailsItsRequests() {
    stream.beforeStart(call);
    stream.afterStart();
    call.beforeSending =
        () -> {
          throw new IllegalStateException("scripted");
        };

    assertTrue(
        stream.send(ReplicaRequest.newBuilder()).toCompletableFuture().isCompletedExceptionally());
    assertEquals(List.of("cancel"), call.events);
  }

  /** Sends a request until it is refused, and returns how often it was accepted. */
  private int fill(ReplicaRequest.Builder request) {
    int accepted = 0;
    while (!stream.send(request).toCompletableFuture().isDone()) {
      accepted++;
    }
    return accepted;
  }

  /** A call that refuses frames after cancellation, as a gRPC call does. */
  private static final class Call extends ClientCallStreamObserver<ReplicaFrame> {
    final List<String> events = new ArrayList<>();
    final List<ReplicaFrame> frames = new ArrayList<>();
    Runnable beforeSending = () -> {};

    @Override
    public void onNext(ReplicaFrame frame) {
      beforeSending.run();
      if (events.contains("cancel")) {
        throw new IllegalStateException("call was cancelled");
      }
      events.add("frame");
      frames.add(frame);
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
      events.add("cancel");
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void setOnReadyHandler(Runnable handler) {}

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void request(int count) {}

    @Override
    public void setMessageCompression(boolean enable) {}

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }
}
