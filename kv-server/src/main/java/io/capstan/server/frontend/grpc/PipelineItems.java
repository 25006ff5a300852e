package io.capstan.server.frontend.grpc;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.OperationTraits;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Threads;
import io.capstan.server.config.Timeouts;
import io.capstan.server.coordinator.Coordinator;
import io.capstan.server.coordinator.admission.InboundQueue;
import io.capstan.server.coordinator.gateway.Gateway;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackPositions;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse.Answered;
import io.capstan.server.coordinator.request.PackedPutsResponse.Deferred;
import io.capstan.server.coordinator.request.PackedPutsResponse.Logged;
import io.capstan.server.coordinator.request.Subpack;
import io.capstan.server.security.Caller;
import io.capstan.server.security.ForwardedCallers;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.RequestContext;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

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
  private final InboundQueue unpacked;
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
    this.unpacked = new InboundQueue(workers);
    this.deadlineMaxNanos = timeouts.requestDeadlineMax().toNanos();
  }

  long epoch() {
    return coordinator.epoch();
  }

  /** Starts the items of a frame. May read from disk, unless {@link InlineFrames} admits them. */
  void start(Frame frame, List<RequestFrame.Item> items) {
    for (int index = 0; index < items.size(); index++) {
      RequestFrame.Item item = items.get(index);
      if (PackedItems.isPacked(item)) {
        try {
          new Pack(frame, index, item).start();
        } catch (RuntimeException bug) {
          frame.abort(bug);
        }
      } else {
        startSingle(frame, index, item);
      }
    }
  }

  private void check(Frame frame, RequestFrame.Item item) {
    Validation.check(item.getHeader(), item.getOperation());
    operations.check(
        ForwardedCallers.of(sender, item), frame.context(), item.getHeader(), item.getOperation());
    if (frame.isClosed() && !OperationTraits.mutates(item.getOperation())) {
      throw CapstanException.of(Failure.DEADLINE_EXCEEDED, "the client has closed the pipeline");
    }
    frame.backlog().admit(item.getOperation());
  }

  /** The execution of a packed item, whose subpacks are answered as they finish. */
  private final class Pack {
    private final Frame frame;
    private final int index;
    private final RequestFrame.Item item;

    Pack(Frame frame, int index, RequestFrame.Item item) {
      this.frame = frame;
      this.index = index;
      this.item = item;
    }

    /** Starts all subpacks. Permissions are per keyspace, so the first operation stands for all. */
    void start() {
      RequestFrame.Item first = PackedItems.single(item, 0);
      try {
        PackedItems.checkLimits(item);
        check(frame, first);
      } catch (CapstanException refusal) { // each operation needs its own error and audit record
        unpack(PackPositions.all(PackedItems.operations(item)), this::startAlone);
        return;
      }
      OperationRequest request = request(frame, first);
      if (item.hasGets()) {
        start(coordinator.getAll(request, item.getGets(), frame.arrivedNanos()), this::finishGets);
      } else {
        start(coordinator.putAll(request, item.getPuts(), frame.arrivedNanos()), this::finishPuts);
      }
    }

    private <R> void start(List<Subpack<R>> subpacks, BiConsumer<PackPositions, R> finish) {
      for (Subpack<R> subpack : subpacks) {
        abortOnFailure(
            frame, subpack.start().thenAccept(done -> finish.accept(subpack.positions(), done)));
      }
    }

    private void finishGets(PackPositions subpack, PackedGetsResponse done) {
      ResponseFrame.Item answer = PackedItems.answered(item.getGets(), subpack, done);
      if (frame.backlog().overflows(answer)) {
        answer =
            PackedItems.answered(
                item.getGets(),
                subpack,
                PackedGetsResponse.refused(frame.backlog().refusal().error()));
      }
      int answered = PackedItems.operations(answer);
      if (answered > 0) {
        frame.answer(index, answer);
      }
      if (answered < subpack.size()) {
        unpack(subpack.filter(i -> done.result(i) == null), this::startAlone);
      }
    }

    private void finishPuts(PackPositions subpack, PackedPutsResponse done) {
      if (done instanceof Answered answered) {
        frame.answer(index, PackedItems.answered(item.getPuts(), subpack, answered));
      } else if (done instanceof Logged logged) {
        finishLogged(subpack, logged);
      } else {
        unpack(subpack, done == Deferred.UNSENT ? this::startAlone : this::startAgain);
      }
    }

    private void finishLogged(PackPositions subpack, Logged done) {
      ResponseFrame.Item answer = PackedItems.answered(item.getPuts(), subpack, done);
      int written = answer.getPuts().getIdsCount();
      if (written > 0) {
        frame.answer(index, answer);
      }
      done.errors()
          .forEach((i, error) -> {
            var failed =
                new OperationResponse(done.header(), Outcome.newBuilder().setError(error).build());
            frame.answer(index, answered(item.getPuts().getIds(subpack.get(i)), failed));
          });
      if (written + done.errors().size() < subpack.size()) {
        unpack(subpack.filter(done::isDeferred), this::startAlone);
      }
    }

    /**
     * Starts operations singly on a worker. The caller may be an event loop or a storage thread.
     */
    private void unpack(PackPositions positions, Consumer<RequestFrame.Item> start) {
      Runnable singles =
          () -> {
            for (int i = 0; i < positions.size(); i++) {
              start.accept(PackedItems.single(item, positions.get(i)));
            }
          };
      abortOnFailure(
          frame, CompletableFuture.runAsync(singles, task -> unpacked.add(positions.size(), task)));
    }

    private void startAlone(RequestFrame.Item single) {
      if (item.getGets().getShardsCount() == 0) {
        startSingle(frame, index, single);
        return;
      }
      OperationHeader header =
          coordinator.withSliceOfKey(single.getHeader(), single.getOperation().getGet().getKey());
      startSingle(frame, index, single.toBuilder().setHeader(header).build());
    }

    /** Starts a checked put that replicas may already have stored. */
    private void startAgain(RequestFrame.Item put) {
      abortOnFailure(
          frame,
          coordinator
              .execute(request(frame, put), frame.arrivedNanos())
              .thenAccept(
                  done -> frame.answer(index, answered(put.getId(), done.afterEarlierAttempt()))));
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
            ? relay(ForwardedCallers.of(sender, item), request)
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

  /** Leaves an event loop first, because the gateway may read from this node's disk. */
  private CompletionStage<OperationResponse> relay(Caller caller, OperationRequest request) {
    return Threads.mayBlock()
        ? gateway.relay(caller, request)
        : CompletableFuture.completedFuture(request)
            .thenComposeAsync(same -> gateway.relay(caller, same), task -> unpacked.add(1, task));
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
