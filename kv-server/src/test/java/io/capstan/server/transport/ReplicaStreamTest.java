package io.capstan.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
  private final ReplicaStream stream = new ReplicaStream(ReplicaFrame.getDefaultInstance(), 1_000);
  private final Call call = new Call();

  @Test
  void aStreamThatBreaksWhileAFrameIsPackedIsCancelledAfterThatFrame() {
    stream.beforeStart(call);
    call.beforeSending = () -> stream.abort(gone);

    CompletableFuture<?> answer = stream.send(ReplicaRequest.newBuilder()).toCompletableFuture();

    assertEquals(List.of("frame", "cancel"), call.events);
    assertSame(gone, assertThrows(CompletionException.class, answer::join).getCause());
  }

  @Test
  void aBrokenStreamIsCancelledOnceAndSendsNothing() {
    stream.beforeStart(call);
    stream.abort(gone);
    stream.onCompleted();

    assertTrue(
        stream.send(ReplicaRequest.newBuilder()).toCompletableFuture().isCompletedExceptionally());
    assertEquals(List.of("cancel"), call.events);
  }

  /** Refuses frames after it was cancelled, as gRPC's does. */
  private static final class Call extends ClientCallStreamObserver<ReplicaFrame> {
    final List<String> events = new ArrayList<>();
    Runnable beforeSending = () -> {};

    @Override
    public void onNext(ReplicaFrame frame) {
      beforeSending.run();
      if (events.contains("cancel")) {
        throw new IllegalStateException("call was cancelled");
      }
      events.add("frame");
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
