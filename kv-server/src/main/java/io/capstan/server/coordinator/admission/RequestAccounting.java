package io.capstan.server.coordinator.admission;

import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse;
import io.capstan.server.coordinator.request.RequestSpans;
import io.capstan.server.coordinator.request.Subpack;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.v1.PackedGets;
import io.capstan.v1.PackedPuts;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The admission and measurement that surround every request, single or packed: the in-flight
 * limits, the trace span, the metrics, the time per stage and the slow request log. Thread-safe.
 *
 * <p>Work runs if the node has capacity, and is otherwise answered with OVERLOADED. The work must
 * report errors in its response: if it throws or its stage fails, the capacity is released, but
 * nothing is recorded. Latency is measured from the arrival time, {@code beganNanos}.
 */
public final class RequestAccounting {
  final Supplier<ClusterState> cluster;
  final InFlight inFlight;
  final RequestRates rates;
  final Metrics metrics;
  final SlowRequests slow;
  private final Tracing tracing;
  final Ticker ticker;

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
    return new SingleCharge(this, RequestSpans.begin(request, tracing), beganNanos).run(work);
  }

  /** Wraps a subpack of packed gets. Deferred gets are not recorded, because they return singly. */
  public Subpack<PackedGetsResponse> chargeGets(
      OperationRequest first,
      PackedGets gets,
      long beganNanos,
      Subpack<PackedGetsResponse> subpack) {
    var charge = new GetsCharge(this, first, gets.getKeysList(), subpack.positions(), beganNanos);
    return new Subpack<>(
        subpack.positions(), unused -> charge.run(request -> charge.start(subpack)));
  }

  /** Wraps a subpack of packed puts, which are likewise recorded unless they are deferred. */
  public Subpack<PackedPutsResponse> chargePuts(
      OperationRequest first,
      PackedPuts puts,
      long beganNanos,
      Subpack<PackedPutsResponse> subpack) {
    var charge = new PutsCharge(this, first, puts, subpack.positions(), beganNanos);
    return new Subpack<>(
        subpack.positions(), unused -> charge.run(request -> charge.start(subpack)));
  }
}
