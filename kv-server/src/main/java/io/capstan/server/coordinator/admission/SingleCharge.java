package io.capstan.server.coordinator.admission;

import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.RequestSpans;
import io.capstan.v1.Error;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import java.util.function.UnaryOperator;

/** The charge for one operation. */
final class SingleCharge extends Charge<OperationResponse> {
  SingleCharge(RequestAccounting node, OperationRequest request, long beganNanos) {
    super(
        node,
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
    node.metrics.history().record(request.operation(), response.outcome());
    // Long polls would distort the latency node.metrics.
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
