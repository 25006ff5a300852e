package io.capstan.server.coordinator.request;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The operations of a pack that wait for the same read point, log entry or quorum. Each part is
 * admitted and answered separately, so that it can neither delay nor fail another.
 *
 * @param work executes the operations. Its response lists them in the order of {@code positions}
 */
public record PackPart<R>(PackPositions positions, Supplier<CompletionStage<R>> work) {
  /** Returns a part whose response is already known. */
  public static <R> PackPart<R> of(PackPositions positions, R response) {
    return new PackPart<>(positions, () -> CompletableFuture.completedFuture(response));
  }

  /** Returns the only part of a pack whose response is already known. */
  public static <R> List<PackPart<R>> whole(int size, R response) {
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

  /** Returns this part with a conversion of its failure to a response. */
  public PackPart<R> recovering(Function<Throwable, R> response) {
    return new PackPart<>(positions, () -> start().exceptionally(response));
  }
}
