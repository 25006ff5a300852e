package io.capstan.server.frontend.rest.keyspaces;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Timers;
import io.capstan.server.frontend.rest.call.Call;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The application of a request's timeout to administrative work, which has none of its own. */
final class Deadlines {
  private Deadlines() {}

  static <T> CompletionStage<T> ofChange(Call call, CompletionStage<T> change) {
    return limit(
        call,
        change,
        Failure.OUTCOME_UNKNOWN,
        "the change did not finish within the timeout, and may still take effect");
  }

  static <T> CompletionStage<T> ofRead(Call call, CompletionStage<T> read) {
    return limit(call, read, Failure.UNAVAILABLE, "the shards did not report within the timeout");
  }

  private static <T> CompletionStage<T> limit(
      Call call, CompletionStage<T> work, Failure failure, String message) {
    CompletableFuture<T> result = work.toCompletableFuture().copy();
    Runnable expire = () -> result.completeExceptionally(CapstanException.of(failure, message));
    Timers.Timer timer = call.backend.timers().schedule(call.remaining(), expire);
    return result.whenComplete((value, thrown) -> timer.cancel());
  }
}
