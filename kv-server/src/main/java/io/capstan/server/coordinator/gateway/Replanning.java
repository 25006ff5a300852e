package io.capstan.server.coordinator.gateway;

import io.capstan.protocol.OperationTraits;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.Pauses;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.ConvertedKeyspaces;
import io.capstan.v1.Keyspace;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The repetition of a read that was divided among shards or slices, and then failed because a
 * conversion placed its rows differently (conversion.md R38).
 */
final class Replanning {
  private Replanning() {}

  /** Plans and executes a request, and does so again for each conversion that interrupts it. */
  static CompletionStage<OperationResponse> execute(
      RoutedCall.Environment environment,
      ClusterState state,
      OperationRequest request,
      Function<ClusterState, CompletionStage<OperationResponse>> work) {
    CompletionStage<OperationResponse> planned = work.apply(state);
    if (request.header().getKeyspaceIncarnation() != 0
        || !OperationTraits.isRead(request.operation())) {
      return planned;
    }
    return planned
        .exceptionally(Gateway::refused)
        .thenCompose(response -> {
          if (!response.outcome().hasError()) {
            return CompletableFuture.completedFuture(response);
          }
          ClusterState now = environment.cluster().get();
          boolean interrupted =
              Pauses.wasConverted(state, now, request)
                  || (Pauses.blocks(now, request) && now.epoch() != state.epoch());
          return interrupted && request.deadlineNanos() - environment.ticker().nanos() > 0
              ? execute(environment, now, request, work)
              : CompletableFuture.completedFuture(response);
        });
  }

  /** Throws if other nodes may already serve a converted successor of the keyspace. */
  static void checkNotSwapped(ClusterState now, Keyspace planned) {
    ConvertedKeyspaces converted = now.converted();
    String name = planned.getName();
    if (converted.isPaused(name) || converted.hasReplaced(name, planned.getIncarnation())) {
      var unused = now.served(name, planned.getIncarnation());
    }
  }
}
