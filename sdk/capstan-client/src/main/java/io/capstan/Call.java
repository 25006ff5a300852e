package io.capstan;

import io.capstan.runtime.Threads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One request, from its call to its result. As a future it completes on the executor for callbacks;
 * whoever blocks does not depend on that.
 */
final class Call<T> extends CompletableFuture<T> {
  private final String request;
  private final Function<Call<T>, @Nullable PendingWrite> pending;
  private final CompletableFuture<T> result = new CompletableFuture<>();

  /**
   * Has not ended.
   *
   * @param request for messages, such as {@code put of orders/1042}
   * @param pending what whoever stops waiting can follow the request up with; null: nothing
   */
  Call(String request, Function<Call<T>, @Nullable PendingWrite> pending) {
    this.request = request;
    this.pending = pending;
  }

  /**
   * Refuses to block where that would wait for itself; to be asked before anything is sent.
   *
   * @throws IllegalStateException on a thread of the client
   */
  static void checkMayBlock() {
    if (!Threads.mayBlock()) {
      throw new IllegalStateException(
          "a blocking call on the client's own thread "
              + Thread.currentThread().getName()
              + " would wait for itself; use async(), or Capstan.builder().callbacks(executor)");
    }
  }

  /** The result as soon as it is there, on whatever thread brings it. */
  CompletableFuture<T> result() {
    return result;
  }

  /**
   * Ends the call.
   *
   * @param failure null: there is a result
   */
  void end(T value, @Nullable Throwable failure, Executor callbacks) {
    if (failure == null) {
      result.complete(value);
    } else {
      result.completeExceptionally(failure);
    }
    Runnable tell = failure == null ? () -> complete(value) : () -> completeExceptionally(failure);
    try {
      callbacks.execute(tell);
    } catch (RejectedExecutionException e) { // it was shut down before the client
      tell.run();
    }
  }

  /** Blocks for what an asynchronous verb of this library has returned. */
  static <T> T await(CompletableFuture<T> call) {
    return ((Call<T>) call).await();
  }

  /** Blocks until the result is there; what is thrown has the caller's line. */
  T await() {
    try {
      return result.get();
    } catch (ExecutionException e) {
      throw Failures.here(Failures.cause(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedRequestException(
          request + ": interrupted while waiting; the request goes on", e, pending.apply(this));
    }
  }
}
