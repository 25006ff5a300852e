package io.capstan.server.frontend.grpc;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.Coordinator;
import io.capstan.server.coordinator.admission.InboundQueue;
import io.capstan.server.coordinator.gateway.Gateway;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse.Answered;
import io.capstan.server.coordinator.request.PackedPutsResponse.Deferred;
import io.capstan.server.node.config.Timeouts;
import io.capstan.server.observability.metrics.ClientMeters;
import io.capstan.server.observability.metrics.FrameOutcomes;
import io.capstan.server.security.Caller;
import io.capstan.server.security.ForwardedCallers;
import io.capstan.server.transport.budget.StreamMemory;
import io.capstan.v1.Error;
import io.capstan.v1.RequestContext;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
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
 * rejected with OVERLOADED while the {@link ResponseBacklog} is full. All operations of a frame are
 * rejected if the node has no memory to retain it.
 *
 * <p>Thread safety: gRPC serializes its callbacks; operations may complete on any thread.
 */
final class PipelineStream implements StreamObserver<RequestFrame> {
  static final int FORMAT = 1;
  private final Coordinator coordinator;
  private final Gateway gateway;
  private final ClientMeters clients;
  private final Caller sender;
  private final BiConsumer<RequestContext, RequestFrame.Item> authorizer;
  private final LongPredicate isNew;
  private final Executor workers;
  private final InboundQueue inbound;
  private final Ticker ticker;
  private final long deadlineMaxNanos;
  private final ServerCallStreamObserver<ResponseFrame> answers;
  private final Consumer<PipelineStream> onClose;

  private final ResponseFramer<ResponseFrame.Item, ResponseFrame> frames;
  private final StreamMemory memory = StreamMemory.current();
  private final ResponseBacklog backlog = new ResponseBacklog(memory);
  private final PipelineIntake intake;
  private volatile @Nullable CapstanException refusal;
  private volatile boolean halfClosed;
  private volatile boolean ending;
  private volatile boolean closed;

  /** The state that the items of a frame share. An item is identified by its index in the frame. */
  private record Received(
      RequestContext context, long arrivedNanos, FrameOutcomes outcomes, long operationBytes) {}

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
      ClientMeters clients,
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
    this.clients = clients;
    this.sender = sender;
    this.authorizer = authorizer;
    this.isNew = isNew;
    this.workers = workers;
    this.inbound = new InboundQueue(workers);
    this.ticker = ticker;
    this.deadlineMaxNanos = timeouts.requestDeadlineMax().toNanos();
    this.intake = new PipelineIntake(operationsMax, memory.requests());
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
    } else {
      whenThereIsRoom(this::requestFrame);
    }
  }

  private void serve(RequestFrame frame) {
    long now = ticker.nanos();
    int operations = PackedItems.operations(frame);
    long operationBytes = memory.messageBytes() / Math.max(1, operations);
    if (!memory.requests().tryAdd(operations * operationBytes)) {
      refuse(receive(frame, now, 0), frame.getItemsList());
    } else if (operations > FrameParts.OPERATIONS_MAX) {
      intake.setDividing(true);
      workers.execute(() -> startPart(new FrameParts(frame), now, operationBytes));
      return;
    } else if (operations > 0) {
      Received received = receive(frame, now, operationBytes);
      inbound.add(operations, () -> start(received, frame.getItemsList()));
    }
    whenThereIsRoom(this::requestFrame);
  }

  private Received receive(RequestFrame frame, long arrivedNanos, long operationBytes) {
    intake.started(PackedItems.operations(frame));
    var outcomes = new FrameOutcomes(clients, frame, PackedItems::operations, arrivedNanos, ticker);
    return new Received(frame.getContext(), arrivedNanos, outcomes, operationBytes);
  }

  private void refuse(Received frame, List<RequestFrame.Item> items) {
    Error error = memory.requests().shortage().error();
    // With a message each, the refusals of a very large frame would be larger than the frame.
    OperationResponse shortage =
        OperationResponse.refused(
            items.size() > FrameParts.OPERATIONS_MAX
                ? error.toBuilder().clearMessage().build()
                : error);
    Flushes.after(
        () -> {
          for (int index = 0; index < items.size(); index++) {
            answer(frame, index, PackedItems.refused(items.get(index), shortage));
          }
        });
  }

  private void startPart(FrameParts parts, long arrivedNanos, long operationBytes) {
    RequestFrame part = parts.next();
    Received received = receive(part, arrivedNanos, operationBytes);
    intake.setDividing(parts.hasNext());
    start(received, part.getItemsList());
    whenThereIsRoom(
        parts.hasNext()
            ? () -> workers.execute(() -> startPart(parts, arrivedNanos, operationBytes))
            : this::requestFrame);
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

  private void start(Received frame, List<RequestFrame.Item> items) {
    for (int index = 0; index < items.size(); index++) {
      RequestFrame.Item item = items.get(index);
      if (item.hasGets() || item.hasPuts()) {
        startPacked(frame, index, item);
      } else {
        startSingle(frame, index, item);
      }
    }
  }

  private void startUnpacked(Received frame, int index, List<RequestFrame.Item> singles) {
    singles.forEach(single -> startSingle(frame, index, single));
  }

  private void check(Received frame, RequestFrame.Item item) {
    Validation.check(item.getHeader(), item.getOperation());
    authorizer.accept(frame.context(), item);
    if (closed && !Coordinator.isWrite(item.getOperation())) {
      throw CapstanException.of(Failure.DEADLINE_EXCEEDED, "the client has closed the pipeline");
    }
    backlog.admit(item.getOperation());
  }

  /** Starts a packed item. Permissions are per keyspace, so its first operation stands for all. */
  private void startPacked(Received frame, int index, RequestFrame.Item packed) {
    RequestFrame.Item first = PackedItems.single(packed, 0);
    try {
      PackedItems.checkLimits(packed);
      check(frame, first);
    } catch (CapstanException refusal) { // each operation needs its own error and audit record
      startUnpacked(frame, index, PackedItems.singles(packed));
      return;
    }
    OperationRequest request = request(frame, first);
    var unused =
        packed.hasGets()
            ? coordinator
                .getAll(request, packed.getGets().getKeysList(), frame.arrivedNanos())
                .thenAccept(done -> finishGets(frame, index, packed, done))
            : coordinator
                .putAll(request, packed.getPuts(), frame.arrivedNanos())
                .thenAccept(done -> finishPuts(frame, index, packed, done));
  }

  private void finishPuts(
      Received frame, int index, RequestFrame.Item packed, PackedPutsResponse done) {
    if (done instanceof Answered answered) {
      answer(frame, index, PackedItems.answered(packed, answered));
    } else if (done == Deferred.UNSENT) {
      Flushes.hereOr(workers)
          .execute(() -> startUnpacked(frame, index, PackedItems.singles(packed)));
    } else {
      Flushes.hereOr(workers).execute(() -> startAgain(frame, index, packed));
    }
  }

  /** Starts the checked puts of a packed item singly, after replicas may have stored them. */
  private void startAgain(Received frame, int index, RequestFrame.Item packed) {
    for (RequestFrame.Item put : PackedItems.singles(packed)) {
      var unused =
          coordinator
              .execute(request(frame, put), frame.arrivedNanos())
              .thenAccept(
                  done -> answer(frame, index, answered(put.getId(), done.afterEarlierAttempt())));
    }
  }

  private void finishGets(
      Received frame, int index, RequestFrame.Item packed, PackedGetsResponse done) {
    ResponseFrame.Item item = PackedItems.answered(packed, done);
    int answered = PackedItems.operations(item);
    if (backlog.overflows(item)) {
      answer(
          frame,
          index,
          PackedItems.answered(packed, PackedGetsResponse.refused(backlog.refusal().error())));
      return;
    }
    if (answered > 0) {
      answer(frame, index, item);
    }
    if (answered < PackedItems.operations(packed)) {
      // This thread may be an event loop, which must not read rows.
      Flushes.hereOr(workers)
          .execute(() -> startUnpacked(frame, index, PackedItems.deferred(packed, done)));
    }
  }

  private void startSingle(Received frame, int index, RequestFrame.Item item) {
    try {
      check(frame, item);
    } catch (CapstanException refusal) {
      answer(frame, index, PackedItems.refused(item, OperationResponse.refused(refusal.error())));
      return;
    }
    OperationRequest request = request(frame, item);
    CompletionStage<OperationResponse> response =
        coordinator.needsRelay(request)
            ? gateway.relay(ForwardedCallers.of(sender, item), request)
            : coordinator.execute(request, frame.arrivedNanos());
    var unused =
        response.thenAccept(
            done ->
                answer(
                    frame,
                    index,
                    backlog.sendable(item.getOperation(), answered(item.getId(), done))));
  }

  private OperationRequest request(Received frame, RequestFrame.Item item) {
    long requestedNanos = item.getHeader().getDeadlineMillis() * 1_000_000L;
    long left = requestedNanos == 0 ? deadlineMaxNanos : Math.min(requestedNanos, deadlineMaxNanos);
    String user = ForwardedCallers.of(sender, item).name();
    return new OperationRequest(
        frame.context(), item.getHeader(), item.getOperation(), user, frame.arrivedNanos() + left);
  }

  private static ResponseFrame.Item answered(long id, OperationResponse done) {
    return ResponseFrame.Item.newBuilder()
        .setId(id)
        .setHeader(done.header())
        .setOutcome(done.outcome())
        .build();
  }

  private void answer(Received frame, int index, ResponseFrame.Item item) {
    int operations = PackedItems.operations(item);
    frame.outcomes().answered(index, item.getOutcome(), operations);
    intake.finished(operations * frame.operationBytes());
    if (!closed) {
      backlog.queued(item);
      frames.add(item);
    }
  }

  private final class Outgoing implements ResponseFramer.Stream<ResponseFrame.Item, ResponseFrame> {
    @Override
    public boolean isOver() {
      return closed;
    }

    @Override
    public ResponseFrame frame(List<ResponseFrame.Item> items, int bytes) {
      int operations = 0;
      for (ResponseFrame.Item item : items) {
        operations += PackedItems.operations(item);
      }
      intake.sent(operations);
      backlog.sent(items.size(), bytes);
      intake.releaseMemory(); // before the client learns that it may send more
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
      intake.releaseMemory();
      backlog.report();
      closeWhenDone();
      resumeIntake();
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
    } else if ((halfClosed || ending) && !intake.isDividing() && intake.isIdle()) {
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

  private void whenThereIsRoom(Runnable step) {
    intake.pause(step);
    resumeIntake();
  }

  private void resumeIntake() {
    if (!closed) {
      intake.resume();
    }
  }

  private void requestFrame() {
    if (!ending) {
      answers.request(1);
    }
  }
}
