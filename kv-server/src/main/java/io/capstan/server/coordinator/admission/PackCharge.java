package io.capstan.server.coordinator.admission;

import com.google.protobuf.ByteString;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.Subpack;
import io.capstan.v1.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The charge for a subpack, which also pays the rate limits before it starts. */
abstract class PackCharge<R> extends Charge<R> {
  private final List<ByteString> keys;
  private final R allDeferred;
  private Prepayment payment = Prepayment.FREE;

  PackCharge(
      RequestAccounting node,
      OperationRequest first,
      List<ByteString> keys,
      long bytes,
      long beganNanos,
      R allDeferred) {
    super(node, first, keys.size(), bytes, beganNanos);
    this.keys = keys;
    this.allDeferred = allDeferred;
  }

  /** Returns true if an operation returns singly, and is then charged and counted again. */
  abstract boolean isDeferred(R response, int index);

  /** Starts the subpack, or defers it near a rate limit, which then refuses only the excess. */
  final CompletionStage<R> start(Subpack<R> subpack) {
    Prepayment paid = node.rates.prepay(keyspace(), node.cluster.get().maxRate(keyspace()), keys);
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
        node.rates.count(keyspace(), keys.get(i));
      }
    }
    if (!deferred.isEmpty()) {
      node.rates.refund(payment, deferred);
    }
  }
}
