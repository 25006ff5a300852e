package io.capstan.server.frontend.grpc;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.admission.InboundQueue;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.observability.metrics.ClientMeters;
import io.capstan.server.observability.metrics.FrameOutcomes;
import io.capstan.server.scheduling.LoopTasks;
import io.capstan.server.transport.budget.StreamMemory;
import io.capstan.v1.Error;
import io.capstan.v1.RequestContext;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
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
  private final PipelineItems execution;
  private final ClientMeters clients;

  private final LongPredicate isNew;
  private final Executor workers;
  private final InboundQueue inbound;
  private final Ticker ticker;
  private final BooleanSupplier saturated;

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

  /**
   * Takes ownership of the stream and requests its first frame.
   *
   * @param isNew the duplicate check, called once per frame with its number; see {@link SeenFrames}
   * @param onClose called when the stream closes
   */
  PipelineStream(
      PipelineItems execution,
      ClientMeters clients,
      LongPredicate isNew,
      Executor workers,
      Ticker ticker,
      int operationsMax,
      BooleanSupplier saturated,
      ServerCallStreamObserver<ResponseFrame> answers,
      Consumer<PipelineStream> onClose) {
    this.execution = execution;
    this.clients = clients;

    this.isNew = isNew;
    this.workers = workers;
    this.inbound = new InboundQueue(workers);
    this.ticker = ticker;
    this.saturated = saturated;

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
              "a packed item needs at least one key, and one id per key; puts also need one value and one stamp per key (or one sequence), and gets that list sessions or shards need one per key");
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
    } else if (operations > Subframes.OPERATIONS_MAX) {
      intake.setDividing(true);
      workers.execute(() -> startSubframe(new Subframes(frame), now, operationBytes));
      return;
    } else if (operations > 0) {
      start(receive(frame, now, operationBytes), frame, operations);
    }
    whenThereIsRoom(this::requestFrame);
  }

  /** Starts a frame on this event loop if {@link InlineFrames} allows, and else on a worker. */
  private void start(Received received, RequestFrame frame, int operations) {
    List<RequestFrame.Item> items = frame.getItemsList();
    Runnable start = () -> execution.start(received, items);
    long cost = InlineFrames.cost(items);
    if (cost != InlineFrames.NEVER && LoopTasks.offer(cost, start)) {
      LoopTasks.current().sampleLag(workers, received.arrivedNanos());
    } else {
      inbound.add(operations, start);
    }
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
            items.size() > Subframes.OPERATIONS_MAX
                ? error.toBuilder().clearMessage().build()
                : error);
    Flushes.after(() -> {
      for (int index = 0; index < items.size(); index++) {
        frame.answer(index, PackedItems.refused(items.get(index), shortage));
      }
    });
  }

  private void startSubframe(Subframes subframes, long arrivedNanos, long operationBytes) {
    RequestFrame subframe = subframes.next();
    Received received = receive(subframe, arrivedNanos, operationBytes);
    intake.setDividing(subframes.hasNext());
    execution.start(received, subframe.getItemsList());
    whenThereIsRoom(
        subframes.hasNext()
            ? () -> workers.execute(() -> startSubframe(subframes, arrivedNanos, operationBytes))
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

  private void endAfterBug(Throwable failure) {
    refusal = Responses.internal(failure);
    frames.drain();
  }

  /** The state that the items of a frame share. */
  private final class Received implements PipelineItems.Frame {
    private final RequestContext context;
    private final long arrivedNanos;
    private final FrameOutcomes outcomes;
    private final long operationBytes;

    Received(
        RequestContext context, long arrivedNanos, FrameOutcomes outcomes, long operationBytes) {
      this.context = context;
      this.arrivedNanos = arrivedNanos;
      this.outcomes = outcomes;
      this.operationBytes = operationBytes;
    }

    @Override
    public RequestContext context() {
      return context;
    }

    @Override
    public long arrivedNanos() {
      return arrivedNanos;
    }

    @Override
    public ResponseBacklog backlog() {
      return backlog;
    }

    @Override
    public boolean isClosed() {
      return closed;
    }

    @Override
    public void answer(int index, ResponseFrame.Item item) {
      int operations = PackedItems.operations(item);
      outcomes.answered(index, item.getOutcome(), operations);
      intake.finished(operations * operationBytes);
      if (!closed) {
        backlog.queued(item);
        frames.add(item);
      }
    }

    @Override
    public void abort(Throwable failure) {
      endAfterBug(failure);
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
          .setEpoch(execution.epoch())
          .setAcceptsPackedGets(true)
          .setAcceptsPackedPuts(true)
          .setAcceptsMixedPacks(true)
          .setAcceptsStrongPuts(true)
          .setSaturated(saturated.getAsBoolean())
          .addAllItems(items)
          .build();
    }

    @Override
    public void abort(Throwable failure) {
      endAfterBug(failure);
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
