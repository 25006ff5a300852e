package io.capstan.server.api;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.limits.Limits;
import io.capstan.runtime.Ticker;
import io.capstan.server.config.Timeouts;
import io.capstan.server.coordinator.Coordinator;
import io.capstan.server.coordinator.Request;
import io.capstan.server.coordinator.Response;
import io.capstan.server.coordinator.Scans;
import io.capstan.v1.Error;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.RequestContext;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The server side of one client pipeline, which receives frames of operations and sends frames of
 * outcomes in completion order.
 *
 * <p>Backpressure bounds memory when a client does not read its responses. The next frame is
 * requested only while fewer than {@code operationsMax} operations are in flight, and reads are
 * rejected with OVERLOADED while more than {@link #ANSWER_BYTES_MAX} bytes of responses are queued.
 *
 * <p>Thread safety: gRPC serializes its callbacks; operations may complete on any thread.
 */
final class PipelineStream implements StreamObserver<RequestFrame> {
  static final int FORMAT = 1;
  private static final int RETRY_AFTER_MILLIS = 50;

  /** The size of the response backlog above which reads are rejected. */
  static final int ANSWER_BYTES_MAX = 16 << 20;

  private final Coordinator coordinator;
  private final String user;
  private final BiConsumer<RequestContext, RequestFrame.Item> authorizer;
  private final LongPredicate isNew;
  private final InboundFrameQueue inbound;
  private final Ticker ticker;
  private final long deadlineMaxNanos;
  private final int operationsMax;
  private final ServerCallStreamObserver<ResponseFrame> answers;
  private final Consumer<PipelineStream> onClose;

  private final ResponseFramer<ResponseFrame.Item, ResponseFrame> frames;
  private final AtomicInteger inFlight = new AtomicInteger();
  private final AtomicLong answerBytes = new AtomicLong();
  private final AtomicInteger framesToRequest = new AtomicInteger();
  private volatile @Nullable CapstanException refusal;
  private volatile boolean halfClosed;
  private volatile boolean ending;
  private volatile boolean closed;

  /**
   * Takes ownership of the stream and requests its first frame.
   *
   * @param user the client's user name
   * @param authorizer throws if the client is not authorized to perform an operation
   * @param isNew the duplicate check, called once per frame with its number; see {@link SeenFrames}
   * @param onClose called when the stream closes
   */
  PipelineStream(
      Coordinator coordinator,
      String user,
      BiConsumer<RequestContext, RequestFrame.Item> authorizer,
      LongPredicate isNew,
      Executor workers,
      Ticker ticker,
      Timeouts timeouts,
      int operationsMax,
      ServerCallStreamObserver<ResponseFrame> answers,
      Consumer<PipelineStream> onClose) {
    this.coordinator = coordinator;
    this.user = user;
    this.authorizer = authorizer;
    this.isNew = isNew;
    this.inbound = new InboundFrameQueue(workers);
    this.ticker = ticker;
    this.deadlineMaxNanos = timeouts.requestDeadlineMax().toNanos();
    this.operationsMax = operationsMax;
    this.answers = answers;
    this.onClose = onClose;
    answers.disableAutoRequest();
    this.frames = new ResponseFramer<>(answers, new Outgoing());
    answers.setOnReadyHandler(frames::drain);
    answers.setOnCancelHandler(this::markClosed);
    answers.request(1);
  }

  /**
   * Stops requesting frames, completes the in-flight operations, then closes the stream with
   * UNAVAILABLE so that the client fails over. Frames that were not requested get no response.
   */
  void end() {
    ending = true;
    frames.drain();
  }

  @Override
  public void onNext(RequestFrame frame) {
    if (closed) {
      return;
    }
    if (frame.getFormat() != FORMAT) {
      refusal =
          CapstanException.of(
              Failure.MALFORMED_FRAME,
              "frame format %d; this node reads format %d".formatted(frame.getFormat(), FORMAT));
      frames.drain();
      return;
    }
    if (isNew.test(frame.getNumber())) {
      serve(frame);
    }
    framesToRequest.incrementAndGet();
    requestFrames();
  }

  private void serve(RequestFrame frame) {
    inFlight.addAndGet(frame.getItemsCount());
    long now = ticker.nanos();
    inbound.add(
        frame.getItemsCount(), () -> frame.getItemsList().forEach(item -> start(frame, item, now)));
  }

  @Override
  public void onError(Throwable broken) {
    markClosed();
  }

  @Override
  public void onCompleted() {
    halfClosed = true;
    frames.drain();
  }

  private void markClosed() {
    closed = true;
    onClose.accept(this);
  }

  private void start(RequestFrame frame, RequestFrame.Item item, long arrivedNanos) {
    try {
      Validation.check(item.getHeader(), item.getOperation());
      authorizer.accept(frame.getContext(), item);
      checkBacklog(item.getOperation());
    } catch (CapstanException refusal) {
      answer(refused(item.getId(), refusal.error()));
      return;
    }
    var unused =
        coordinator
            .execute(request(frame.getContext(), item, arrivedNanos), arrivedNanos)
            .thenAccept(
                done -> answer(sendable(item.getOperation(), answered(item.getId(), done))));
  }

  /** Replaces an unsendable response with an error. An oversized one would fail the stream. */
  private ResponseFrame.Item sendable(Operation operation, ResponseFrame.Item item) {
    try {
      if (operation.hasReadChanges()) { // one write can wake many already admitted watches
        checkBacklog(operation);
      }
      Limits.checkAnswer(item.getSerializedSize());
      return item;
    } catch (CapstanException refusal) {
      return refused(item.getId(), refusal.error());
    }
  }

  private void checkBacklog(Operation operation) {
    long waiting = answerBytes.get();
    if (waiting > ANSWER_BYTES_MAX && isRead(operation)) {
      throw CapstanException.of(
              Failure.OVERLOADED,
              "unread response bytes on this pipeline: %d, at most %d"
                  .formatted(waiting, ANSWER_BYTES_MAX))
          .withRetryAfterMillis(RETRY_AFTER_MILLIS);
    }
  }

  private static boolean isRead(Operation operation) {
    return operation.hasGet()
        || operation.hasBatchGet()
        || Scans.isScan(operation)
        || operation.hasHistoryRead()
        || operation.hasReadChanges();
  }

  private Request request(RequestContext context, RequestFrame.Item item, long arrivedNanos) {
    long requestedNanos = item.getHeader().getDeadlineMillis() * 1_000_000L;
    long left = requestedNanos == 0 ? deadlineMaxNanos : Math.min(requestedNanos, deadlineMaxNanos);
    return new Request(context, item.getHeader(), item.getOperation(), user, arrivedNanos + left);
  }

  private static ResponseFrame.Item refused(long id, Error error) {
    return ResponseFrame.Item.newBuilder()
        .setId(id)
        .setOutcome(Outcome.newBuilder().setError(error))
        .build();
  }

  private static ResponseFrame.Item answered(long id, Response done) {
    return ResponseFrame.Item.newBuilder()
        .setId(id)
        .setHeader(done.header())
        .setOutcome(done.outcome())
        .build();
  }

  private void answer(ResponseFrame.Item item) {
    answerBytes.addAndGet(item.getSerializedSize());
    frames.add(item);
  }

  private final class Outgoing implements ResponseFramer.Stream<ResponseFrame.Item, ResponseFrame> {
    @Override
    public boolean isOver() {
      return closed;
    }

    @Override
    public ResponseFrame frame(List<ResponseFrame.Item> items, int bytes) {
      inFlight.addAndGet(-items.size());
      answerBytes.addAndGet(-bytes);
      return ResponseFrame.newBuilder()
          .setFormat(FORMAT)
          .setEpoch(coordinator.epoch())
          .addAllItems(items)
          .build();
    }

    @Override
    public void sent() {
      closeWhenDone();
      requestFrames();
    }
  }

  private void closeWhenDone() {
    CapstanException refused = refusal;
    if (closed) {
      return;
    }
    if (refused != null) {
      markClosed();
      answers.onError(GrpcErrors.toStatus(refused.error()));
    } else if (inFlight.get() == 0 && (halfClosed || ending)) {
      markClosed();
      if (halfClosed) {
        answers.onCompleted();
      } else {
        answers.onError(
            GrpcErrors.toStatus(
                CapstanException.of(
                        Failure.UNAVAILABLE, "this node is shutting down; use another node")
                    .error()));
      }
    }
  }

  private void requestFrames() {
    while (!closed && !ending && inFlight.get() < operationsMax) {
      int waiting = framesToRequest.get();
      if (waiting == 0) {
        return;
      }
      if (framesToRequest.compareAndSet(waiting, waiting - 1)) {
        answers.request(1);
      }
    }
  }
}
