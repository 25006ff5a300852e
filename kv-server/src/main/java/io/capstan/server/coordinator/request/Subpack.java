package io.capstan.server.coordinator.request;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The operations of a pack that wait for the same read point, log entry or quorum. Each subpack is
 * admitted and answered separately, so that it can neither delay nor fail another.
 *
 * @param work executes the operations. Its response lists them in the order of {@code positions}
 */
public record Subpack<R>(PackPositions positions, Supplier<CompletionStage<R>> work) {
  /** Returns a subpack whose response is already known. */
  public static <R> Subpack<R> of(PackPositions positions, R response) {
    return new Subpack<>(positions, () -> CompletableFuture.completedFuture(response));
  }

  /** Returns the only subpack of a pack whose response is already known. */
  public static <R> List<Subpack<R>> whole(int size, R response) {
    return List.of(of(PackPositions.all(size), response));
  }

  /** Executes the operations. Must be called once, and reports exceptions through the stage. */
  public CompletionStage<R> start() {
    try {
      return work.get();
    } catch (RuntimeException failure) {
      return CompletableFuture.failedFuture(failure);
    }
  }

  /** Returns this subpack with a conversion of its failure to a response. */
  public Subpack<R> recovering(Function<Throwable, R> response) {
    return new Subpack<>(positions, () -> start().exceptionally(response));
  }
}
