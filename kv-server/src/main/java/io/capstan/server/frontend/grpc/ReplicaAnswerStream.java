package io.capstan.server.frontend.grpc;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaAnswers;
import io.capstan.peer.v1.ReplicaFrame;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Futures;
import io.capstan.server.coordinator.admission.InboundQueue;
import io.capstan.server.metadata.RecoveryTransition;
import io.capstan.server.scheduling.LoopTasks;
import io.capstan.server.transport.budget.ParsedSize;
import io.capstan.server.transport.budget.StreamMemory;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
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

  /** Many times the number of requests that any release puts in a frame. */
  private static final int FRAME_REQUESTS_MAX = 4096;

  /** The size up to which a response is queued even if the node is short of memory. */
  private static final int SMALL_ANSWER_BYTES = 4 << 10;

  private static final ParsedSize PARSED_SIZE =
      new ParsedSize(ReplicaRequest.getDescriptor(), 2L * REQUEST_BYTES_MAX);

  private final StreamMemory memory = StreamMemory.current();
  private final String clusterId;
  private final Predicate<String> fenced;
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
      Predicate<String> fenced,
      Function<ReplicaRequest, CompletionStage<ReplicaAnswer>> replicas,
      Executor workers,
      ServerCallStreamObserver<ReplicaAnswers> out,
      Consumer<ReplicaAnswerStream> onClose) {
    this.clusterId = clusterId;
    this.fenced = fenced;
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
    } else if (fenced.test(frame.getPeerId())) {
      refuse(RecoveryTransition.declaredLost(frame.getPeerId()));
    } else if (frame.getRequestsCount() > FRAME_REQUESTS_MAX) {
      refuse(
          CapstanException.of(
              Failure.MALFORMED_FRAME,
              "a frame has more than %d requests".formatted(FRAME_REQUESTS_MAX)));
    } else if (isProbe(frame)) {
      // A probe tests the connection, so it does not wait for a worker. Unsent responses serve too.
      if (out.isReady()) {
        answer(ReplicaAnswer.getDefaultInstance());
      }
    } else if (frame.getFragment().isEmpty()) {
      enqueue(frame.getRequestsList(), operations(frame), memory.messageBytes());
    } else {
      onFragment(frame);
    }
  }

  private static boolean isProbe(ReplicaFrame frame) {
    return frame.getRequestsCount() == 1
        && frame.getRequests(0).getId() == 0
        && frame.getRequests(0).getSerializedSize() == 0;
  }

  private static int operations(ReplicaFrame frame) {
    int operations = 0;
    for (ReplicaRequest request : frame.getRequestsList()) {
      operations +=
          Math.max(
              1, request.getMutations().getMutationsCount() + request.getReadKeys().getKeysCount());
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
    } else if (!memory.requests().tryAdd(frame.getFragment().size())) {
      endForLackOfMemory();
    } else if (frame.getLastFragment()) {
      parseFragments();
    }
  }

  private void parseFragments() {
    ByteString whole = fragments;
    fragments = ByteString.EMPTY;
    memory.requests().release(whole.size());
    try {
      long bytes = PARSED_SIZE.of(whole.newCodedInput());
      if (memory.requests().hasRoom(bytes)) {
        enqueue(List.of(ReplicaRequest.parseFrom(whole)), 1, bytes);
      } else {
        endForLackOfMemory();
      }
    } catch (IOException | CapstanException e) {
      refuse(
          CapstanException.of(
              Failure.MALFORMED_FRAME, "the fragments are not a request: " + e.getMessage()));
    }
  }

  /** Closes the stream for a request whose id is unknown. Those in flight may still be applied. */
  private void endForLackOfMemory() {
    refuse(
        CapstanException.of(
            Failure.OUTCOME_UNKNOWN, memory.requests().shortage().error().getMessage()));
  }

  /** Charges requests until they have moved on to a queue with a limit of its own. */
  private void enqueue(List<ReplicaRequest> requests, int operations, long bytes) {
    if (memory.requests().tryAdd(bytes)) {
      Runnable task =
          () -> {
            try {
              execute(requests);
            } finally {
              memory.requests().release(bytes);
            }
          };
      if (!neverBlock(requests) || !LoopTasks.offer(LoopTasks.cost(operations, bytes), task)) {
        inbound.add(operations, task);
      }
    } else {
      CapstanException shortage = memory.requests().shortage();
      Flushes.after(() -> requests.forEach(request -> answer(refused(request, shortage))));
    }
  }

  private static boolean neverBlock(List<ReplicaRequest> requests) {
    for (ReplicaRequest request : requests) {
      if (!request.hasMutation() && !request.hasMutations() && !request.hasReadKeys()) {
        return false;
      }
    }
    return true;
  }

  private void execute(List<ReplicaRequest> requests) {
    requests.forEach(request -> {
      if (isRefused(request)) {
        answer(overloaded(request));
      } else {
        start(request);
      }
    });
  }

  private void start(ReplicaRequest request) {
    try {
      Futures.onCompletion(
          replicas.apply(request), (done, failure) -> finish(request, done, failure));
    } catch (RuntimeException bug) {
      answer(refused(request, Responses.internal(bug)));
    }
  }

  private void finish(ReplicaRequest request, ReplicaAnswer done, @Nullable Throwable failure) {
    try {
      // Check again on completion: many reads may be admitted before a backlog builds up.
      answer(
          failure == null
              ? sendable(request, done)
              : refused(request, Responses.internal(failure)));
    } catch (RuntimeException bug) {
      abort(bug);
    }
  }

  @Override
  public void abort(Throwable failure) {
    refuse(Responses.internal(failure));
  }

  private ReplicaAnswer sendable(ReplicaRequest request, ReplicaAnswer done) {
    int size = done.getSerializedSize();
    if (size <= SMALL_ANSWER_BYTES || request.hasMutations()) {
      return done;
    }
    if (!isRefused(request) && memory.canQueue(size)) {
      return done;
    }
    if (request.hasShardCommand()) {
      return refused(
          request,
          CapstanException.of(
              Failure.OUTCOME_UNKNOWN, "the leader had no memory for the command's result"));
    }
    return isRefused(request) ? overloaded(request) : refused(request, memory.responseShortage());
  }

  private boolean isRefused(ReplicaRequest request) {
    return answerBytes.get() > ANSWER_BYTES_MAX
        && !request.hasMutation()
        && !request.hasMutations();
  }

  private void answer(ReplicaAnswer answer) {
    if (!closed) {
      answerBytes.addAndGet(answer.getSerializedSize());
      frames.add(answer);
    }
  }

  private static ReplicaAnswer overloaded(ReplicaRequest request) {
    return refused(
        request,
        CapstanException.of(
            Failure.OVERLOADED,
            "more than %d bytes of responses are unread".formatted(ANSWER_BYTES_MAX)));
  }

  private static ReplicaAnswer refused(ReplicaRequest request, CapstanException reason) {
    return ReplicaAnswer.newBuilder().setId(request.getId()).setError(reason.error()).build();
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
    memory.setBacklog(answerBytes.get());
    Runnable closeAction = end.get();
    if (closeAction != null && !closed) {
      markClosed();
      closeAction.run();
    }
  }
}
