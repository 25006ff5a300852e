package io.capstan.server.frontend.grpc;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Futures;
import io.capstan.server.coordinator.Coordinator;
import io.capstan.server.coordinator.gateway.Gateway;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse.Answered;
import io.capstan.server.coordinator.request.PackedPutsResponse.Deferred;
import io.capstan.server.node.config.Timeouts;
import io.capstan.server.security.Caller;
import io.capstan.server.security.ForwardedCallers;
import io.capstan.v1.RequestContext;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * The execution of one caller's pipelined items: it checks them, passes them to the coordinator,
 * and unpacks those that cannot be served together. Thread-safe.
 *
 * <p>An unexpected exception is logged and fails its operation with INTERNAL. If it is unclear
 * which operations have been answered, as in a packed item, it ends the pipeline instead.
 */
final class PipelineItems {
  /** A received frame and the stream for its responses. An item is identified by its index. */
  interface Frame {
    RequestContext context();

    long arrivedNanos();

    ResponseBacklog backlog();

    boolean isClosed();

    /** Queues the response to some or all operations of an item. */
    void answer(int index, ResponseFrame.Item item);

    /** Logs the failure and ends the stream with INTERNAL. */
    void abort(Throwable failure);
  }

  private final Coordinator coordinator;
  private final Gateway gateway;
  private final CheckedOperations operations;
  private final Caller sender;
  private final Executor workers;
  private final long deadlineMaxNanos;

  /** Serves {@code sender}: a client, or a node that forwards the operations of its clients. */
  PipelineItems(
      Coordinator coordinator,
      Gateway gateway,
      CheckedOperations operations,
      Caller sender,
      Executor workers,
      Timeouts timeouts) {
    this.coordinator = coordinator;
    this.gateway = gateway;
    this.operations = operations;
    this.sender = sender;
    this.workers = workers;
    this.deadlineMaxNanos = timeouts.requestDeadlineMax().toNanos();
  }

  long epoch() {
    return coordinator.epoch();
  }

  /** Starts the items of a frame. May read from disk. */
  void start(Frame frame, List<RequestFrame.Item> items) {
    for (int index = 0; index < items.size(); index++) {
      RequestFrame.Item item = items.get(index);
      if (item.hasGets() || item.hasPuts()) {
        try {
          startPacked(frame, index, item);
        } catch (RuntimeException bug) {
          frame.abort(bug);
        }
      } else {
        startSingle(frame, index, item);
      }
    }
  }

  private void startUnpacked(Frame frame, int index, List<RequestFrame.Item> singles) {
    singles.forEach(single -> startSingle(frame, index, single));
  }

  private void check(Frame frame, RequestFrame.Item item) {
    Validation.check(item.getHeader(), item.getOperation());
    operations.check(
        ForwardedCallers.of(sender, item), frame.context(), item.getHeader(), item.getOperation());
    if (frame.isClosed() && !Coordinator.isWrite(item.getOperation())) {
      throw CapstanException.of(Failure.DEADLINE_EXCEEDED, "the client has closed the pipeline");
    }
    frame.backlog().admit(item.getOperation());
  }

  /** Starts a packed item. Permissions are per keyspace, so its first operation stands for all. */
  private void startPacked(Frame frame, int index, RequestFrame.Item packed) {
    RequestFrame.Item first = PackedItems.single(packed, 0);
    try {
      PackedItems.checkLimits(packed);
      check(frame, first);
    } catch (CapstanException refusal) { // each operation needs its own error and audit record
      startUnpacked(frame, index, PackedItems.singles(packed));
      return;
    }
    OperationRequest request = request(frame, first);
    abortOnFailure(
        frame,
        packed.hasGets()
            ? coordinator
                .getAll(request, packed.getGets().getKeysList(), frame.arrivedNanos())
                .thenAccept(done -> finishGets(frame, index, packed, done))
            : coordinator
                .putAll(request, packed.getPuts(), frame.arrivedNanos())
                .thenAccept(done -> finishPuts(frame, index, packed, done)));
  }

  private void finishPuts(
      Frame frame, int index, RequestFrame.Item packed, PackedPutsResponse done) {
    if (done instanceof Answered answered) {
      frame.answer(index, PackedItems.answered(packed, answered));
    } else if (done == Deferred.UNSENT) {
      Flushes.hereOr(workers)
          .execute(() -> startUnpacked(frame, index, PackedItems.singles(packed)));
    } else {
      Flushes.hereOr(workers).execute(() -> startAgain(frame, index, packed));
    }
  }

  /** Starts the checked puts of a packed item singly, after replicas may have stored them. */
  private void startAgain(Frame frame, int index, RequestFrame.Item packed) {
    for (RequestFrame.Item put : PackedItems.singles(packed)) {
      abortOnFailure(
          frame,
          CompletableFuture.completedFuture(put)
              .thenCompose(item -> coordinator.execute(request(frame, item), frame.arrivedNanos()))
              .thenAccept(
                  done -> frame.answer(index, answered(put.getId(), done.afterEarlierAttempt()))));
    }
  }

  private void finishGets(
      Frame frame, int index, RequestFrame.Item packed, PackedGetsResponse done) {
    ResponseFrame.Item item = PackedItems.answered(packed, done);
    int answered = PackedItems.operations(item);
    if (frame.backlog().overflows(item)) {
      frame.answer(
          index,
          PackedItems.answered(
              packed, PackedGetsResponse.refused(frame.backlog().refusal().error())));
      return;
    }
    if (answered > 0) {
      frame.answer(index, item);
    }
    if (answered < PackedItems.operations(packed)) {
      // This thread may be an event loop, which must not read rows.
      Flushes.hereOr(workers)
          .execute(() -> startUnpacked(frame, index, PackedItems.deferred(packed, done)));
    }
  }

  private void startSingle(Frame frame, int index, RequestFrame.Item item) {
    try {
      checkAndExecute(frame, index, item);
    } catch (RuntimeException bug) {
      failSingle(frame, index, item, bug);
    }
  }

  private void checkAndExecute(Frame frame, int index, RequestFrame.Item item) {
    try {
      check(frame, item);
    } catch (CapstanException refusal) {
      frame.answer(index, PackedItems.refused(item, OperationResponse.refused(refusal.error())));
      return;
    }
    OperationRequest request = request(frame, item);
    CompletionStage<OperationResponse> response =
        coordinator.needsRelay(request)
            ? gateway.relay(ForwardedCallers.of(sender, item), request)
            : coordinator.execute(request, frame.arrivedNanos());
    Futures.onCompletion(
        response,
        (done, failure) -> {
          if (failure == null) {
            finishSingle(frame, index, item, done);
          } else {
            failSingle(frame, index, item, failure);
          }
        });
  }

  private static void finishSingle(
      Frame frame, int index, RequestFrame.Item item, OperationResponse done) {
    try {
      frame.answer(
          index, frame.backlog().sendable(item.getOperation(), answered(item.getId(), done)));
    } catch (RuntimeException bug) {
      failSingle(frame, index, item, bug);
    }
  }

  private static void failSingle(Frame frame, int index, RequestFrame.Item item, Throwable bug) {
    try {
      frame.answer(
          index,
          PackedItems.refused(item, OperationResponse.refused(Responses.internal(bug).error())));
    } catch (RuntimeException again) {
      frame.abort(again);
    }
  }

  private static void abortOnFailure(Frame frame, CompletionStage<?> responding) {
    Futures.onCompletion(
        responding,
        (done, failure) -> {
          if (failure != null) {
            frame.abort(failure);
          }
        });
  }

  private OperationRequest request(Frame frame, RequestFrame.Item item) {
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
}
