package io.capstan.internal.sdk.request;

import io.capstan.client.retry.UnknownWrite;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The handling of the failures of low-level stages, before they are translated for the API. */
public final class RawFailures {
  private RawFailures() {}

  /** Returns whether a low-level stage failed with the given error code. */
  public static boolean isFor(Failure reason, Throwable thrown) {
    return Futures.unwrap(thrown) instanceof CapstanException failure
        && failure.failure() == reason;
  }

  /** Returns a stage that completes with empty if {@code request} fails with {@code reason}. */
  public static <T> CompletionStage<Optional<T>> unless(
      Failure reason, CompletionStage<T> request) {
    return request
        .thenApply(Optional::of)
        .exceptionallyCompose(failure ->
            isFor(reason, failure)
                ? CompletableFuture.completedFuture(Optional.empty())
                : CompletableFuture.failedFuture(failure));
  }

  /** Reports an unknown outcome as UNAVAILABLE, for a write that is harmless to repeat. */
  public static <T> CompletionStage<T> repeatable(CompletionStage<T> write) {
    return forgetIfUnknown(write)
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(
                isFor(Failure.OUTCOME_UNKNOWN, failure)
                    ? CapstanException.of(
                        Failure.UNAVAILABLE, "the cluster did not respond in time; try again")
                    : failure));
  }

  /**
   * Releases the request id of a write that ends with an unknown outcome. For writes that are never
   * retried, such as those whose rows expire with a lease.
   */
  public static <T> CompletionStage<T> forgetIfUnknown(CompletionStage<T> write) {
    return write.whenComplete((done, failure) -> {
      if (failure != null) {
        UnknownWrite.of(failure).ifPresent(UnknownWrite::forget);
      }
    });
  }
}
