package io.capstan.server.api;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Ticker;
import io.capstan.server.config.Timeouts;
import io.capstan.server.coordinator.Coordinator;
import io.capstan.server.coordinator.InboundQueue;
import io.capstan.server.coordinator.PackedPutsResponse;
import io.capstan.server.coordinator.PackedPutsResponse.Answered;
import io.capstan.server.coordinator.PackedPutsResponse.Deferred;
import io.capstan.server.coordinator.PackedResponse;
import io.capstan.server.coordinator.Request;
import io.capstan.server.coordinator.Response;
import io.capstan.server.gateway.Gateway;
import io.capstan.server.security.Caller;
import io.capstan.server.security.ForwardedCallers;
import io.capstan.v1.Error;
import io.capstan.v1.Outcome;
import io.capstan.v1.RequestContext;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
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
 * rejected with OVERLOADED while the {@link ResponseBacklog} is full.
 *
 * <p>Thread safety: gRPC serializes its callbacks; operations may complete on any thread.
 */
final class PipelineStream implements StreamObserver<RequestFrame> {
  static final int FORMAT = 1;
  private final Coordinator coordinator;
  private final Gateway gateway;
  private final Caller sender;
  private final BiConsumer<RequestContext, RequestFrame.Item> authorizer;
  private final LongPredicate isNew;
  private final Executor workers;
  private final InboundQueue inbound;
  private final Ticker ticker;
  private final long deadlineMaxNanos;
  private final int operationsMax;
  private final ServerCallStreamObserver<ResponseFrame> answers;
  private final Consumer<PipelineStream> onClose;

  private final ResponseFramer<ResponseFrame.Item, ResponseFrame> frames;
  private final AtomicInteger inFlight = new AtomicInteger();
  private final ResponseBacklog backlog = new ResponseBacklog();
  private final AtomicInteger framesToRequest = new AtomicInteger();
  private volatile @Nullable CapstanException refusal;
  private volatile boolean halfClosed;
  private volatile boolean ending;
  private volatile boolean closed;

  /**
   * Takes ownership of the stream and requests its first frame.
   *
   * @param sender the client, or a node that forwards the operations of its clients
   * @param authorizer throws if the client is not authorized to perform an operation
   * @param isNew the duplicate check, called once per frame with its number; see {@link SeenFrames}
   * @param onClose called when the stream closes
   */
  PipelineStream(
      Coordinator coordinator,
      Gateway gateway,
      Caller sender,
      BiConsumer<RequestContext, RequestFrame.Item> authorizer,
      LongPredicate isNew,
      Executor workers,
      Ticker ticker,
      Timeouts timeouts,
      int operationsMax,
      ServerCallStreamObserver<ResponseFrame> answers,
      Consumer<PipelineStream> onClose) {
    this.coordinator = coordinator;
    this.gateway = gateway;
    this.sender = sender;
    this.authorizer = authorizer;
    this.isNew = isNew;
    this.workers = workers;
    this.inbound = new InboundQueue(workers);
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
    if (!frame.getItemsList().stream().allMatch(PackedItems::isWellFormed)) {
      refusal =
          CapstanException.of(
              Failure.MALFORMED_FRAME,
              "a packed item needs at least one key, and one id per key; puts also need one value and one stamp per key");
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
    int operations = 0;
    for (RequestFrame.Item item : frame.getItemsList()) {
      operations += PackedItems.operations(item);
    }
    inFlight.addAndGet(operations);
    long now = ticker.nanos();
    inbound.add(operations, () -> start(frame, frame.getItemsList(), now));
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

  private void start(RequestFrame frame, List<RequestFrame.Item> items, long arrivedNanos) {
    for (RequestFrame.Item item : items) {
      if (item.hasGets() || item.hasPuts()) {
        startPacked(frame, item, arrivedNanos);
      } else {
        startSingle(frame, item, arrivedNanos);
      }
    }
  }

  private void check(RequestFrame frame, RequestFrame.Item item) {
    Validation.check(item.getHeader(), item.getOperation());
    authorizer.accept(frame.getContext(), item);
    backlog.admit(item.getOperation());
  }

  /** Starts a packed item. Permissions are per keyspace, so its first operation stands for all. */
  private void startPacked(RequestFrame frame, RequestFrame.Item packed, long arrivedNanos) {
    RequestFrame.Item first = PackedItems.single(packed, 0);
    try {
      PackedItems.checkLimits(packed);
      check(frame, first);
    } catch (CapstanException refusal) { // each operation needs its own error and audit record
      start(frame, PackedItems.singles(packed), arrivedNanos);
      return;
    }
    Request request = request(frame.getContext(), first, arrivedNanos);
    var unused =
        packed.hasGets()
            ? coordinator
                .getAll(request, packed.getGets().getKeysList(), arrivedNanos)
                .thenAccept(done -> finishGets(frame, packed, done, arrivedNanos))
            : coordinator
                .putAll(request, packed.getPuts(), arrivedNanos)
                .thenAccept(done -> finishPuts(frame, packed, done, arrivedNanos));
  }

  private void finishPuts(
      RequestFrame frame, RequestFrame.Item packed, PackedPutsResponse done, long arrivedNanos) {
    if (done instanceof Answered answered) {
      answer(PackedItems.answered(packed, answered));
    } else if (done == Deferred.UNSENT) {
      Flushes.hereOr(workers)
          .execute(() -> start(frame, PackedItems.singles(packed), arrivedNanos));
    } else {
      Flushes.hereOr(workers).execute(() -> startAgain(frame, packed, arrivedNanos));
    }
  }

  /** Starts the checked puts of a packed item singly, after replicas may have stored them. */
  private void startAgain(RequestFrame frame, RequestFrame.Item packed, long arrivedNanos) {
    for (RequestFrame.Item put : PackedItems.singles(packed)) {
      var unused =
          coordinator
              .execute(request(frame.getContext(), put, arrivedNanos), arrivedNanos)
              .thenAccept(done -> answer(answered(put.getId(), done.afterEarlierAttempt())));
    }
  }

  private void finishGets(
      RequestFrame frame, RequestFrame.Item packed, PackedResponse done, long arrivedNanos) {
    ResponseFrame.Item item = PackedItems.answered(packed, done);
    int answered = PackedItems.operations(item);
    if (backlog.overflows(item)) {
      answer(PackedItems.answered(packed, PackedResponse.refused(backlog.refusal().error())));
      return;
    }
    if (answered > 0) {
      answer(item);
    }
    if (answered < PackedItems.operations(packed)) {
      // This thread may be an event loop, which must not read rows.
      Flushes.hereOr(workers)
          .execute(() -> start(frame, PackedItems.deferred(packed, done), arrivedNanos));
    }
  }

  private void startSingle(RequestFrame frame, RequestFrame.Item item, long arrivedNanos) {
    try {
      check(frame, item);
    } catch (CapstanException refusal) {
      answer(refused(item.getId(), refusal.error()));
      return;
    }
    Request request = request(frame.getContext(), item, arrivedNanos);
    CompletionStage<Response> response =
        coordinator.needsRelay(request)
            ? gateway.relay(ForwardedCallers.of(sender, item), request)
            : coordinator.execute(request, arrivedNanos);
    var unused =
        response.thenAccept(
            done -> answer(backlog.sendable(item.getOperation(), answered(item.getId(), done))));
  }

  private Request request(RequestContext context, RequestFrame.Item item, long arrivedNanos) {
    long requestedNanos = item.getHeader().getDeadlineMillis() * 1_000_000L;
    long left = requestedNanos == 0 ? deadlineMaxNanos : Math.min(requestedNanos, deadlineMaxNanos);
    String user = ForwardedCallers.of(sender, item).name();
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
    backlog.queued(item.getSerializedSize());
    frames.add(item);
  }

  private final class Outgoing implements ResponseFramer.Stream<ResponseFrame.Item, ResponseFrame> {
    @Override
    public boolean isOver() {
      return closed;
    }

    @Override
    public ResponseFrame frame(List<ResponseFrame.Item> items, int bytes) {
      items.forEach(item -> inFlight.addAndGet(-PackedItems.operations(item)));
      backlog.sent(bytes);
      return ResponseFrame.newBuilder()
          .setFormat(FORMAT)
          .setEpoch(coordinator.epoch())
          .setAcceptsPackedGets(true)
          .setAcceptsPackedPuts(true)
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
