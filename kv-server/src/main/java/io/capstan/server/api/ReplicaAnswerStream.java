package io.capstan.server.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaAnswers;
import io.capstan.peer.v1.ReplicaFrame;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.server.coordinator.InboundQueue;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The server side of one peer's replication stream, which receives frames of replica requests and
 * sends frames of responses in completion order. The peer limits the requests in flight. A frame
 * for another cluster closes the stream.
 *
 * <p>Thread safety: gRPC serializes its callbacks; requests may complete on any thread.
 */
final class ReplicaAnswerStream
    implements StreamObserver<ReplicaFrame>, ResponseFramer.Stream<ReplicaAnswer, ReplicaAnswers> {
  private static final int FORMAT = 1;

  /** The size of the response backlog above which reads are rejected. */
  private static final long ANSWER_BYTES_MAX = 32 << 20;

  private static final int REQUEST_BYTES_MAX = 64 << 20;

  private final String clusterId;
  private final Function<ReplicaRequest, CompletionStage<ReplicaAnswer>> replicas;
  private final InboundQueue inbound;
  private final ServerCallStreamObserver<ReplicaAnswers> out;
  private final Consumer<ReplicaAnswerStream> onClose;
  private final ResponseFramer<ReplicaAnswer, ReplicaAnswers> frames;
  // The action that closes the stream, or null if no close was requested.
  private final AtomicReference<@Nullable Runnable> end = new AtomicReference<>();
  private final AtomicLong answerBytes = new AtomicLong();
  private volatile boolean closed;

  /** The fragments of a large request received so far. Confined to gRPC's callbacks. */
  private ByteString fragments = ByteString.EMPTY;

  ReplicaAnswerStream(
      String clusterId,
      Function<ReplicaRequest, CompletionStage<ReplicaAnswer>> replicas,
      Executor workers,
      ServerCallStreamObserver<ReplicaAnswers> out,
      Consumer<ReplicaAnswerStream> onClose) {
    this.clusterId = clusterId;
    this.replicas = replicas;
    this.inbound = new InboundQueue(workers);
    this.out = out;
    this.onClose = onClose;
    this.frames = new ResponseFramer<>(out, this);
    out.setOnReadyHandler(frames::drain);
    out.setOnCancelHandler(this::markClosed);
  }

  @Override
  public void onNext(ReplicaFrame frame) {
    if (closed || end.get() != null) {
      return;
    }
    if (frame.getFormat() != FORMAT) {
      refuse(
          CapstanException.of(
              Failure.MALFORMED_FRAME,
              "frame format %d; this node reads format %d".formatted(frame.getFormat(), FORMAT)));
    } else if (!frame.getClusterId().equals(clusterId)) {
      refuse(
          CapstanException.of(
              Failure.WRONG_CLUSTER,
              "the frame is for cluster %s, this node belongs to %s"
                  .formatted(frame.getClusterId(), clusterId)));
    } else if (frame.getFragment().isEmpty()) {
      inbound.add(operations(frame), () -> execute(frame.getRequestsList()));
    } else {
      onFragment(frame);
    }
  }

  private static int operations(ReplicaFrame frame) {
    int operations = 0;
    for (ReplicaRequest request : frame.getRequestsList()) {
      operations += Math.max(1, request.getMutations().getMutationsCount());
    }
    return operations;
  }

  private void onFragment(ReplicaFrame frame) {
    fragments = fragments.concat(frame.getFragment());
    if (fragments.size() > REQUEST_BYTES_MAX) {
      refuse(
          CapstanException.of(
              Failure.MALFORMED_FRAME,
              "a request has more than %d bytes".formatted(REQUEST_BYTES_MAX)));
    } else if (frame.getLastFragment()) {
      try {
        List<ReplicaRequest> request = List.of(ReplicaRequest.parseFrom(fragments));
        fragments = ByteString.EMPTY;
        inbound.add(1, () -> execute(request));
      } catch (InvalidProtocolBufferException e) {
        refuse(
            CapstanException.of(
                Failure.MALFORMED_FRAME, "the fragments are not a request: " + e.getMessage()));
      }
    }
  }

  private void execute(List<ReplicaRequest> requests) {
    requests.forEach(
        request -> {
          if (isRefused(request)) {
            answer(overloaded(request));
          } else {
            // Check again on completion: many reads may be admitted before a backlog builds up.
            var unused =
                replicas
                    .apply(request)
                    .thenAccept(done -> answer(isRefused(request) ? overloaded(request) : done));
          }
        });
  }

  private boolean isRefused(ReplicaRequest request) {
    return answerBytes.get() > ANSWER_BYTES_MAX
        && !request.hasMutation()
        && !request.hasMutations();
  }

  private void answer(ReplicaAnswer answer) {
    answerBytes.addAndGet(answer.getSerializedSize());
    frames.add(answer);
  }

  private static ReplicaAnswer overloaded(ReplicaRequest request) {
    return ReplicaAnswer.newBuilder()
        .setId(request.getId())
        .setError(
            CapstanException.of(
                    Failure.OVERLOADED,
                    "more than %d bytes of responses are unread".formatted(ANSWER_BYTES_MAX))
                .error())
        .build();
  }

  private void refuse(CapstanException refusal) {
    end(() -> out.onError(GrpcErrors.toStatus(refusal.error())));
  }

  /** Closes the stream without waiting for in-flight requests. */
  void end() {
    refuse(CapstanException.of(Failure.UNAVAILABLE, "this node is shutting down"));
  }

  private void end(Runnable closeAction) {
    end.compareAndSet(null, closeAction);
    frames.drain();
  }

  private void markClosed() {
    closed = true;
    onClose.accept(this);
  }

  @Override
  public void onError(Throwable broken) {
    markClosed();
  }

  @Override
  public void onCompleted() {
    end(out::onCompleted);
  }

  @Override
  public boolean isOver() {
    return closed;
  }

  @Override
  public ReplicaAnswers frame(List<ReplicaAnswer> answers, int bytes) {
    answerBytes.addAndGet(-bytes);
    return ReplicaAnswers.newBuilder().setFormat(FORMAT).addAllAnswers(answers).build();
  }

  @Override
  public void sent() {
    Runnable closeAction = end.get();
    if (closeAction != null && !closed) {
      markClosed();
      closeAction.run();
    }
  }
}
