package io.capstan.server.coordinator.gateway;

import com.google.protobuf.ByteString;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.v1.Outcome;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactResult;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The forwarding of holds for callers that do not confirm their snapshots. A gateway may send a
 * request several times, so it takes the snapshot provisionally, and confirms the one it returns.
 */
final class ForwardedHolds {
  private ForwardedHolds() {}

  /** Sends a request, which may be of any kind. */
  static CompletionStage<OperationResponse> execute(
      OperationRequest request,
      Function<OperationRequest, CompletionStage<OperationResponse>> send,
      Consumer<ByteString> release) {
    Transact hold = request.operation().getTransact();
    if (hold.getHoldMillis() == 0 || hold.getProvisional()) {
      return send.apply(request);
    }
    Function<Transact.Builder, CompletionStage<OperationResponse>> sendInstead =
        other -> send.apply(request.with(SnapshotRequests.operation(other)));
    return sendInstead
        .apply(hold.toBuilder().setProvisional(true))
        .thenCompose(held -> {
          TransactResult result = held.outcome().getTransact();
          var confirmation = SnapshotRequests.routedLike(hold).setConfirm(true);
          return result.getProvisional()
              ? sendInstead
                  .apply(confirmation.setSnapshot(result.getSnapshot()))
                  .whenComplete((kept, failure) -> {
                    if (failure != null || kept.outcome().hasError()) {
                      release.accept(result.getSnapshot());
                    }
                  })
                  .thenApply(kept -> confirmed(held, kept))
              : CompletableFuture.completedFuture(held);
        });
  }

  private static OperationResponse confirmed(OperationResponse held, OperationResponse kept) {
    if (kept.outcome().hasError()) {
      return kept;
    }
    Outcome.Builder outcome = held.outcome().toBuilder();
    outcome
        .getTransactBuilder()
        .clearProvisional()
        .setSnapshot(kept.outcome().getTransact().getSnapshot());
    return new OperationResponse(held.header(), outcome.build());
  }
}
