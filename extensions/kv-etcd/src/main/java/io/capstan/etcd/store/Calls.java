package io.capstan.etcd.store;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Helpers for the gRPC calls of the etcd services. */
public final class Calls {
  private static final Logger LOG = LoggerFactory.getLogger(Calls.class);

  private Calls() {}

  /** Completes a unary call when its result is available. */
  public static <T> void answer(StreamObserver<T> answer, CompletionStage<T> result) {
    Futures.onCompletion(
        result,
        (value, failure) -> {
          if (failure != null) {
            fail(answer, failure);
          } else if (send(answer, value)) {
            answer.onCompleted();
          }
        });
  }

  /** Sends a message. If that throws, fails the call and returns false. */
  public static <T> boolean send(StreamObserver<T> answer, T message) {
    try {
      answer.onNext(message);
      return true;
    } catch (RuntimeException failure) {
      if (!(answer instanceof ServerCallStreamObserver<?> call && call.isCancelled())) {
        // The wrapper keeps a request that has taken effect from being reported as refused.
        fail(answer, new IllegalStateException("cannot send the response", failure));
      }
      return false;
    }
  }

  /** Ends a call with the status for a failure, and logs the failure if it is unexpected. */
  public static void fail(StreamObserver<?> answer, Throwable failure) {
    Throwable cause = Futures.unwrap(failure);
    if (!(cause instanceof CapstanException
        || cause instanceof StatusRuntimeException
        || cause instanceof CancellationException
        || cause instanceof RejectedExecutionException)) {
      LOG.error("An etcd call failed", cause);
    }
    answer.onError(EtcdError.of(failure).asRuntimeException());
  }

  public static boolean is(@Nullable Throwable thrown, Failure failure) {
    return thrown != null && CapstanException.from(thrown).failure() == failure;
  }

  /**
   * Returns a future that completes when the client cancels the call. Must be called before the
   * service method returns.
   */
  public static CompletableFuture<?> cancelled(StreamObserver<?> answer) {
    CompletableFuture<Boolean> gone = new CompletableFuture<>();
    ((ServerCallStreamObserver<?>) answer).setOnCancelHandler(() -> gone.complete(true));
    return gone;
  }

  /** Returns true if a read or an idempotent write may succeed when it is repeated. */
  public static boolean isTransient(Throwable failure) {
    Status status = EtcdError.of(failure);
    return status.getCode() == Status.Code.UNAVAILABLE
        || status.equals(EtcdError.TOO_MANY_REQUESTS.status());
  }

  /** Returns a stage that completes after a delay. Its dependents must not block. */
  public static CompletionStage<?> pause(long millis) {
    return Timers.system().delay(Duration.ofMillis(millis));
  }

  /** Fails a call with UNIMPLEMENTED and suggests an alternative. */
  public static void refuse(StreamObserver<?> answer, String what, String instead) {
    answer.onError(refusal(what, instead).asRuntimeException());
  }

  private static Status refusal(String what, String instead) {
    return Status.UNIMPLEMENTED.withDescription(
        "capstan: the etcd API has no " + what + "; " + instead);
  }
}
