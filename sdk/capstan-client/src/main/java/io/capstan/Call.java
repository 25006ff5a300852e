package io.capstan;

import io.capstan.internal.sdk.callback.WaitingThread;
import io.capstan.runtime.Futures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The future result of one request, which a task of its executor completes. */
final class Call<T> extends CompletableFuture<T> {
  private final String request;
  private final Function<Call<T>, @Nullable PendingWrite> pending;
  private final Executor executor;

  /**
   * Creates an incomplete call.
   *
   * @param request a description for messages, such as {@code put of orders/1042}
   * @param pending returns the handle with which an interrupted caller can learn the outcome, or
   *     null if there is none
   */
  Call(String request, Executor executor, Function<Call<T>, @Nullable PendingWrite> pending) {
    this.request = request;
    this.executor = executor;
    this.pending = pending;
  }

  /**
   * Returns a call for a low-level request that belongs to no keyspace.
   *
   * @param executor completes the call, and so runs its callbacks
   */
  static <T> Call<T> of(String request, CompletionStage<T> response, Executor executor) {
    Call<T> call = new Call<>(request, executor, interrupted -> null);
    Futures.onCompletionAsync(
        response,
        executor,
        (value, thrown) ->
            call.end(value, thrown == null ? null : Failures.translate(thrown, request)));
    return call;
  }

  /** Completes the call, exceptionally if {@code failure} is not null. Runs on its executor. */
  void end(@Nullable T value, @Nullable Throwable failure) {
    if (failure == null) {
      complete(value);
    } else {
      completeExceptionally(failure);
    }
  }

  /** Blocks on a call that was started through {@link Caller#blocking}. */
  static <T> T await(CompletableFuture<T> call) {
    return ((Call<T>) call).await();
  }

  /** Blocks for the result. Failures are rethrown with the calling thread's stack trace. */
  T await() {
    try {
      if (executor instanceof WaitingThread waiter) {
        waiter.runUntilDone(this);
      }
      return get();
    } catch (ExecutionException e) {
      throw Failures.withCallerStack(Futures.unwrap(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedRequestException(
          request + ": interrupted while waiting; the request is still in flight",
          e,
          pending.apply(this));
    }
  }
}
