package io.capstan.sim.strong.cluster;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.runtime.Futures;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.metadata.ClusterState;
import io.capstan.sim.environment.SimulatedProcess;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** One client's unary calls. Each is sent once, and fails with a {@link CapstanException}. */
public record ThinCalls(String client, SimulatedProcess process, StrongCluster cluster) {
  private static final Duration TIMEOUT = Duration.ofSeconds(4);

  /** Calls a node's gateway, which HTTP requests also use. */
  public CompletionStage<OperationResponse> call(
      Host host, OperationHeader header, Operation operation) {
    cluster.verdict.trace(() ->
        "%s to %s %s %s"
            .formatted(
                client, host.id(), StrongCluster.print(header), StrongCluster.print(operation)));
    return ask(host, server -> server.node.execute(header, operation, TIMEOUT))
        .thenApply(response -> {
          Outcome outcome = response.outcome();
          cluster.verdict.trace(
              () -> "%s from %s %s".formatted(client, host.id(), StrongCluster.print(outcome)));
          if (outcome.hasError()) {
            throw CapstanException.from(outcome.getError());
          }
          return response;
        });
  }

  /** Changes whether a keyspace is read-only. */
  public CompletionStage<?> alter(Host host, MetadataCommand command) {
    return ask(
        host,
        server ->
            server
                .peers
                .propose(command)
                .thenCompose(altered ->
                    server
                        .conversions()
                        .enforceFence(
                            new ClusterState(altered.getMetadata()), altered.getKeyspace())
                        .thenApply(fenced -> altered)));
  }

  private <T> CompletionStage<T> ask(Host host, Function<Server, CompletionStage<T>> handler) {
    Server server = host.server();
    if (server == null) {
      return CompletableFuture.failedFuture(
          CapstanException.of(Failure.UNAVAILABLE, host.id() + " is down"));
    }
    CompletableFuture<CompletionStage<T>> result = new CompletableFuture<>();
    Runnable execute =
        () ->
            Futures.reportFailure(
                PeerCalls.outcome(handler.apply(server))
                    .thenAccept(outcome ->
                        cluster.network.sendOnce(
                            host.id(), client, () -> process.run(() -> result.complete(outcome)))));
    cluster.network.sendOnce(client, host.id(), () -> server.process.run(execute));
    process.after(
        TIMEOUT,
        () ->
            result.completeExceptionally(
                CapstanException.of(Failure.OUTCOME_UNKNOWN, "no response")));
    return result.thenCompose(outcome -> outcome);
  }
}
