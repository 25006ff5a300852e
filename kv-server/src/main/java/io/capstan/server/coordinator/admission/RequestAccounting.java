package io.capstan.server.coordinator.admission;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.protocol.OperationTraits;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackPositions;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse.Answered;
import io.capstan.server.coordinator.request.PackedPutsResponse.Deferred;
import io.capstan.server.coordinator.request.PackedPutsResponse.Logged;
import io.capstan.server.coordinator.request.RequestSpans;
import io.capstan.server.coordinator.request.Subpack;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.observability.stages.Breakdown;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.v1.Error;
import io.capstan.v1.GetResult;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.PackedGets;
import io.capstan.v1.PackedPuts;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The admission and measurement that surround every request, single or packed: the in-flight
 * limits, the trace span, the metrics, the time per stage and the slow request log. Thread-safe.
 *
 * <p>Work runs if the node has capacity, and is otherwise answered with OVERLOADED. The work must
 * report errors in its response: if it throws or its stage fails, the capacity is released, but
 * nothing is recorded. Latency is measured from the arrival time, {@code beganNanos}.
 */
public final class RequestAccounting {
  private final Supplier<ClusterState> cluster;
  private final InFlight inFlight;
  private final RequestRates rates;
  private final Metrics metrics;
  private final SlowRequests slow;
  private final Tracing tracing;
  private final Ticker ticker;

  public RequestAccounting(
      Supplier<ClusterState> cluster,
      InFlight inFlight,
      RequestRates rates,
      Metrics metrics,
      SlowRequests slow,
      Tracing tracing,
      Ticker ticker) {
    this.cluster = cluster;
    this.inFlight = inFlight;
    this.rates = rates;
    this.metrics = metrics;
    this.slow = slow;
    this.tracing = tracing;
    this.ticker = ticker;
  }

  /** Runs one operation. The work receives the request with this node's trace span. */
  public CompletionStage<OperationResponse> runSingle(
      OperationRequest request,
      long beganNanos,
      Function<OperationRequest, CompletionStage<OperationResponse>> work) {
    return new SingleCharge(RequestSpans.begin(request, tracing), beganNanos).run(work);
  }

  /** Wraps a subpack of packed gets. Deferred gets are not recorded, because they return singly. */
  public Subpack<PackedGetsResponse> chargeGets(
      OperationRequest first,
      PackedGets gets,
      long beganNanos,
      Subpack<PackedGetsResponse> subpack) {
    var charge = new GetsCharge(first, gets.getKeysList(), subpack.positions(), beganNanos);
    return new Subpack<>(
        subpack.positions(), unused -> charge.run(request -> charge.start(subpack)));
  }

  /** Wraps a subpack of packed puts, which are likewise recorded unless they are deferred. */
  public Subpack<PackedPutsResponse> chargePuts(
      OperationRequest first,
      PackedPuts puts,
      long beganNanos,
      Subpack<PackedPutsResponse> subpack) {
    var charge = new PutsCharge(first, puts, subpack.positions(), beganNanos);
    return new Subpack<>(
        subpack.positions(), unused -> charge.run(request -> charge.start(subpack)));
  }

  /** One request's share of the in-flight limits. It is its own callback, to save an allocation. */
  private abstract class Charge<R> implements BiConsumer<R, @Nullable Throwable> {
    final OperationRequest request;
    final int operations;
    final long bytes;
    private final long beganNanos;
    Stages stages = Stages.NONE;
    private long endedNanos;
    private boolean succeeded;

    Charge(OperationRequest request, int operations, long bytes, long beganNanos) {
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
      long now = ticker.nanos();
      boolean wantsReceipt = request.header().getWantReceipt();
      if (wantsReceipt || slow.isOn()) {
        stages = new Stages(ticker, now, OperationTraits.mutates(request.operation()));
      }
      try {
        inFlight.enter(keyspace(), operations, bytes, now);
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
      return wantsReceipt
          ? recorded.thenApply(done -> withHeader(done, this::withStages))
          : recorded;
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
      long now = ticker.nanos();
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
      inFlight.leave(keyspace(), operations, bytes, successes, beganNanos, nowNanos);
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
      if (slow.isSlow(nowNanos - beganNanos) && stages.isOn()) {
        slow.note(
            cluster.get(),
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
      String label = cluster.get().hasKeyspace(keyspace()) ? keyspace() : "";
      metrics.requestsDone(
          SnapshotRequests.reportedKind(request.operation()),
          request.header().getLevel(),
          request.header().getQuorum(),
          label,
          nowNanos - beganNanos,
          count);
    }
  }

  private final class SingleCharge extends Charge<OperationResponse> {
    SingleCharge(OperationRequest request, long beganNanos) {
      super(
          request,
          InFlight.countOf(request.operation()),
          request.operation().getSerializedSize(),
          beganNanos);
    }

    @Override
    OperationResponse refusal(Error error) {
      return OperationResponse.refused(error);
    }

    @Override
    int successes(OperationResponse response) {
      return response.outcome().hasError() ? 0 : operations;
    }

    @Override
    void record(OperationResponse response, long nowNanos) {
      RequestSpans.end(request.span(), response);
      metrics.history().record(request.operation(), response.outcome());
      // Long polls would distort the latency metrics.
      if (response.outcome().hasError() || !InFlight.isLongPoll(request.operation())) {
        recordLatency(response, response.outcome(), 1, nowNanos);
      } else if (request.operation().getTransact().hasReserve()) {
        noteIfSlow(response, response.outcome(), 1, nowNanos);
      }
    }

    @Override
    OperationRequest timedRequest() {
      return request.with(stages);
    }

    @Override
    FinishedRequest finished(OperationResponse response, Outcome outcome, int count) {
      return new FinishedRequest(
          request,
          outcome,
          RequestRows.firstKey(request.operation()),
          RequestRows.count(request.operation(), outcome),
          bytes + outcome.getSerializedSize(),
          breakdown());
    }

    @Override
    OperationResponse withHeader(OperationResponse response, UnaryOperator<OutcomeHeader> change) {
      return new OperationResponse(change.apply(response.header()), response.outcome());
    }
  }

  /** The charge for a subpack, which also pays the rate limits before it starts. */
  private abstract class PackCharge<R> extends Charge<R> {
    private final List<ByteString> keys;
    private final R allDeferred;
    private Prepayment payment = Prepayment.FREE;

    PackCharge(
        OperationRequest first, List<ByteString> keys, long bytes, long beganNanos, R allDeferred) {
      super(first, keys.size(), bytes, beganNanos);
      this.keys = keys;
      this.allDeferred = allDeferred;
    }

    /** Returns true if an operation returns singly, and is then charged and counted again. */
    abstract boolean isDeferred(R response, int index);

    /** Starts the subpack, or defers it near a rate limit, which then refuses only the excess. */
    final CompletionStage<R> start(Subpack<R> subpack) {
      Prepayment paid = rates.prepay(keyspace(), cluster.get().maxRate(keyspace()), keys);
      if (paid == null) {
        return CompletableFuture.completedFuture(allDeferred);
      }
      payment = paid;
      return subpack.start(stages);
    }

    /** Returns the size of the rows in a response. */
    long responseBytes(R response) {
      return 0;
    }

    @Override
    final FinishedRequest finished(R response, Outcome outcome, int count) {
      return new FinishedRequest(
          request, outcome, keys.get(0), count, bytes + responseBytes(response), breakdown());
    }

    @Override
    final void settle(R response) {
      List<ByteString> deferred = new ArrayList<>();
      for (int i = 0; i < operations; i++) {
        if (isDeferred(response, i)) {
          deferred.add(keys.get(i));
        } else {
          rates.count(keyspace(), keys.get(i));
        }
      }
      if (!deferred.isEmpty()) {
        rates.refund(payment, deferred);
      }
    }
  }

  private final class GetsCharge extends PackCharge<PackedGetsResponse> {
    GetsCharge(
        OperationRequest first, List<ByteString> keys, PackPositions subpack, long beganNanos) {
      super(
          first,
          subpack.select(keys),
          subpack.bytes(keys),
          beganNanos,
          PackedGetsResponse.ALL_DEFERRED);
    }

    @Override
    PackedGetsResponse refusal(Error error) {
      return PackedGetsResponse.refused(error);
    }

    @Override
    int successes(PackedGetsResponse response) {
      int served = 0;
      for (int i = 0; i < operations; i++) {
        served += response.result(i) == null ? 0 : 1;
      }
      return served;
    }

    @Override
    boolean isDeferred(PackedGetsResponse response, int index) {
      return response.error() == null && response.result(index) == null;
    }

    @Override
    void record(PackedGetsResponse response, long nowNanos) {
      Error error = response.error();

      if (error != null) {
        recordLatency(response, OperationResponse.refused(error).outcome(), operations, nowNanos);
      } else {
        recordServed(response, successes(response), nowNanos);
      }
    }

    @Override
    long responseBytes(PackedGetsResponse response) {
      long total = 0;
      for (GetResult result : response.results()) {
        total += result == null ? 0 : result.getSerializedSize();
      }
      return total;
    }

    @Override
    PackedGetsResponse withHeader(
        PackedGetsResponse response, UnaryOperator<OutcomeHeader> change) {
      return new PackedGetsResponse(
          change.apply(response.header()), response.results(), response.error());
    }
  }

  private final class PutsCharge extends PackCharge<PackedPutsResponse> {
    PutsCharge(OperationRequest first, PackedPuts puts, PackPositions subpack, long beganNanos) {
      super(
          first,
          subpack.select(puts.getKeysList()),
          subpack.bytes(puts.getKeysList()) + subpack.bytes(puts.getValuesList()),
          beganNanos,
          Deferred.UNSENT);
    }

    @Override
    PackedPutsResponse refusal(Error error) {
      return new Answered(OperationResponse.refused(error), Set.of());
    }

    @Override
    int successes(PackedPutsResponse response) {
      if (response instanceof Logged logged) {
        return logged.written();
      }
      return response instanceof Answered answered && !answered.shared().outcome().hasError()
          ? operations
          : 0;
    }

    @Override
    boolean isDeferred(PackedPutsResponse response, int index) {
      return response instanceof Deferred
          || (response instanceof Logged logged && logged.isDeferred(index));
    }

    @Override
    void record(PackedPutsResponse response, long nowNanos) {
      if (response instanceof Answered answered) {
        recordLatency(response, answered.shared().outcome(), operations, nowNanos);
      } else if (response instanceof Logged logged) {
        recordServed(response, logged.written() + logged.errors().size(), nowNanos);
      }
    }

    @Override
    PackedPutsResponse withHeader(
        PackedPutsResponse response, UnaryOperator<OutcomeHeader> change) {
      if (response instanceof Answered answered) {
        OperationResponse shared = answered.shared();
        return new Answered(
            new OperationResponse(change.apply(shared.header()), shared.outcome()),
            answered.superseded());
      }
      return response instanceof Logged logged
          ? new Logged(change.apply(logged.header()), logged.versions(), logged.errors())
          : response;
    }
  }
}
