package io.capstan;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Threads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The future result of one request. It completes on the callback executor, but blocking callers
 * wait on {@link #result} and so do not depend on that executor.
 */
final class Call<T> extends CompletableFuture<T> {
  private final String request;
  private final Function<Call<T>, @Nullable PendingWrite> pending;
  private final CompletableFuture<T> result = new CompletableFuture<>();

  /**
   * Creates an incomplete call.
   *
   * @param request a description for messages, such as {@code put of orders/1042}
   * @param pending returns the handle with which an interrupted caller can learn the outcome, or
   *     null if there is none
   */
  Call(String request, Function<Call<T>, @Nullable PendingWrite> pending) {
    this.request = request;
    this.pending = pending;
  }

  /** Throws on a client thread, where blocking would deadlock. Call this before sending. */
  static void checkMayBlock() {
    if (!Threads.mayBlock()) {
      throw new IllegalStateException(
          "a blocking call on client thread "
              + Thread.currentThread().getName()
              + " would deadlock; use async(), or Capstan.builder().callbacks(executor)");
    }
  }

  /** Returns a future of the result that bypasses the callback executor. */
  CompletableFuture<T> result() {
    return result;
  }

  /** Completes the call with {@code value}, or exceptionally if {@code failure} is not null. */
  void end(T value, @Nullable Throwable failure, Executor callbacks) {
    if (failure == null) {
      result.complete(value);
    } else {
      result.completeExceptionally(failure);
    }
    Runnable completion =
        failure == null ? () -> complete(value) : () -> completeExceptionally(failure);
    try {
      callbacks.execute(completion);
    } catch (RejectedExecutionException e) { // the executor was shut down before the client
      completion.run();
    }
  }

  /** Blocks on a future returned by an asynchronous method of this library. */
  static <T> T await(CompletableFuture<T> call) {
    return ((Call<T>) call).await();
  }

  /** Blocks for the result. Failures are rethrown with the calling thread's stack trace. */
  T await() {
    try {
      return result.get();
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
