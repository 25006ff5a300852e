package io.capstan.server.coordinator.admission;

import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackPositions;
import io.capstan.server.coordinator.request.PackedPutsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse.Answered;
import io.capstan.server.coordinator.request.PackedPutsResponse.Deferred;
import io.capstan.server.coordinator.request.PackedPutsResponse.Logged;
import io.capstan.v1.Error;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.PackedPuts;
import java.util.Set;
import java.util.function.UnaryOperator;

/** The charge for a subpack of puts. */
final class PutsCharge extends PackCharge<PackedPutsResponse> {
  PutsCharge(
      RequestAccounting node,
      OperationRequest first,
      PackedPuts puts,
      PackPositions subpack,
      long beganNanos) {
    super(
        node,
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
  PackedPutsResponse withHeader(PackedPutsResponse response, UnaryOperator<OutcomeHeader> change) {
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
