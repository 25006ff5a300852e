package io.capstan.server.coordinator.admission;

import com.google.protobuf.ByteString;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackPositions;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.v1.Error;
import io.capstan.v1.GetResult;
import io.capstan.v1.OutcomeHeader;
import java.util.List;
import java.util.function.UnaryOperator;

/** The charge for a subpack of gets. */
final class GetsCharge extends PackCharge<PackedGetsResponse> {
  GetsCharge(
      RequestAccounting node,
      OperationRequest first,
      List<ByteString> keys,
      PackPositions subpack,
      long beganNanos) {
    super(
        node,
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
  PackedGetsResponse withHeader(PackedGetsResponse response, UnaryOperator<OutcomeHeader> change) {
    return new PackedGetsResponse(
        change.apply(response.header()), response.results(), response.error());
  }
}
