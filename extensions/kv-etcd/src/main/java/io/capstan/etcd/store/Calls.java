package io.capstan.etcd.store;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Helpers for the gRPC calls of the etcd services. */
public final class Calls {
  private Calls() {}

  /** Completes a unary call when its result is available. */
  public static <T> void answer(StreamObserver<T> answer, CompletionStage<T> result) {
    var unused =
        result.whenComplete(
            (value, failure) -> {
              if (failure == null) {
                answer.onNext(value);
                answer.onCompleted();
              } else {
                fail(answer, failure);
              }
            });
  }

  public static void fail(StreamObserver<?> answer, Throwable failure) {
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
    return new CompletableFuture<Boolean>().completeOnTimeout(true, millis, TimeUnit.MILLISECONDS);
  }

  static Throwable unwrap(Throwable thrown) {
    return thrown instanceof CompletionException && thrown.getCause() != null
        ? thrown.getCause()
        : thrown;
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
