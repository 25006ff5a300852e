package io.capstan.server.coordinator.request;

import io.capstan.server.observability.stages.Stages;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The operations of a pack that wait for the same read point, log entry or quorum. Each subpack is
 * admitted and answered separately, so that it can neither delay nor fail another.
 *
 * @param work executes the operations, and records their waits. Its response lists them in the
 *     order of {@code positions}
 */
public record Subpack<R>(PackPositions positions, Function<Stages, CompletionStage<R>> work) {
  /** Returns a subpack whose response is already known. */
  public static <R> Subpack<R> of(PackPositions positions, R response) {
    return new Subpack<>(positions, stages -> CompletableFuture.completedFuture(response));
  }

  /** Returns the only subpack of a pack whose response is already known. */
  public static <R> List<Subpack<R>> whole(int size, R response) {
    return List.of(of(PackPositions.all(size), response));
  }

  /** Executes the operations. Must be called once, and reports exceptions through the stage. */
  public CompletionStage<R> start() {
    return start(Stages.NONE);
  }

  /** Like {@link #start()}, and records the waits of the operations. */
  public CompletionStage<R> start(Stages stages) {
    try {
      return work.apply(stages);
    } catch (RuntimeException failure) {
      return CompletableFuture.failedFuture(failure);
    }
  }

  /** Returns this subpack with a conversion of its failure to a response. */
  public Subpack<R> recovering(Function<Throwable, R> response) {
    return new Subpack<>(positions, stages -> start(stages).exceptionally(response));
  }
}
