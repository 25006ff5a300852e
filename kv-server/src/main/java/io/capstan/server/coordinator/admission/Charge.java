package io.capstan.server.coordinator.admission;

import io.capstan.error.CapstanException;
import io.capstan.protocol.OperationTraits;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.observability.stages.Breakdown;
import io.capstan.server.observability.stages.Stages;
import io.capstan.v1.Error;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** One request's share of the in-flight limits. It is its own callback, to save an allocation. */
abstract class Charge<R> implements BiConsumer<R, @Nullable Throwable> {
  final RequestAccounting node;
  final OperationRequest request;
  final int operations;
  final long bytes;
  private final long beganNanos;
  Stages stages = Stages.NONE;
  private long endedNanos;
  private boolean succeeded;

  Charge(
      RequestAccounting node,
      OperationRequest request,
      int operations,
      long bytes,
      long beganNanos) {
    this.node = node;
    this.request = request;
    this.operations = operations;
    this.bytes = bytes;
    this.beganNanos = beganNanos;
  }

  abstract R refusal(Error error);

  /** Returns the number of charged operations that succeeded. */
  abstract int successes(R response);

  /** Completes the rate accounting of a pack, which has bypassed {@link RequestRates#admit}. */
  void settle(R response) {}

  abstract void record(R response, long nowNanos);

  /** Returns the description of a slow request, which served {@code count} operations. */
  abstract FinishedRequest finished(R response, Outcome outcome, int count);

  /** Returns the response with a changed header, if it has one. */
  abstract R withHeader(R response, UnaryOperator<OutcomeHeader> change);

  /** Returns the request that the work receives. */
  OperationRequest timedRequest() {
    return request;
  }

  final CompletionStage<R> run(Function<OperationRequest, CompletionStage<R>> work) {
    long now = node.ticker.nanos();
    boolean wantsStages = request.header().getWantReceipt() && !request.header().getOmitStages();
    if (wantsStages || node.slow.isOn()) {
      stages = new Stages(node.ticker, now, OperationTraits.mutates(request.operation()));
    }
    try {
      node.inFlight.enter(keyspace(), operations, bytes, now);
    } catch (CapstanException overloaded) {
      R refusal = refusal(overloaded.error());
      endedNanos = now;
      record(refusal, now);
      return CompletableFuture.completedFuture(refusal);
    }
    CompletionStage<R> response;
    try {
      response = work.apply(timedRequest());
    } catch (Throwable failure) {
      release(0, now);
      throw failure;
    }
    CompletionStage<R> recorded = response.whenComplete(this);
    return wantsStages ? recorded.thenApply(done -> withHeader(done, this::withStages)) : recorded;
  }

  private OutcomeHeader withStages(OutcomeHeader header) {
    if (!header.hasReceipt()) {
      return header;
    }
    return header.toBuilder()
        .setReceipt(header.getReceipt().toBuilder().addAllStages(breakdown().stages()))
        .build();
  }

  final Breakdown breakdown() {
    return stages.breakdown(beganNanos, endedNanos, succeeded);
  }

  @Override
  public final void accept(R response, @Nullable Throwable failure) {
    long now = node.ticker.nanos();
    endedNanos = now;
    int successes = failure == null ? successes(response) : 0;
    succeeded = successes > 0;
    release(successes, now);
    if (failure == null) {
      settle(response);
      record(response, now);
    }
  }

  private void release(int successes, long nowNanos) {
    node.inFlight.leave(keyspace(), operations, bytes, successes, beganNanos, nowNanos);
  }

  final String keyspace() {
    return request.header().getKeyspace();
  }

  final void recordServed(R response, int count, long nowNanos) {
    if (count > 0) {
      recordLatency(response, Outcome.getDefaultInstance(), count, nowNanos);
    }
  }

  final void noteIfSlow(R response, Outcome outcome, int count, long nowNanos) {
    // A request that began while the log was off has no stages.
    if (node.slow.isSlow(nowNanos - beganNanos) && stages.isOn()) {
      node.slow.note(
          node.cluster.get(),
          request,
          nowNanos - beganNanos,
          nowNanos,
          () -> finished(response, outcome, count));
    }
  }

  /** Records {@code count} operations with the same outcome in the metrics and the slow log. */
  final void recordLatency(R response, Outcome outcome, int count, long nowNanos) {
    noteIfSlow(response, outcome, count, nowNanos);
    // Unknown keyspace names would exhaust the metric labels.
    String label = node.cluster.get().hasKeyspace(keyspace()) ? keyspace() : "";
    node.metrics.requestsDone(
        SnapshotRequests.reportedKind(request.operation()),
        request.header().getLevel(),
        request.header().getQuorum(),
        label,
        nowNanos - beganNanos,
        count);
  }
}
