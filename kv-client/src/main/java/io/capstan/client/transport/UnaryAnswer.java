package io.capstan.client.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** Adapts a unary gRPC response to a future, which fails with a {@link CapstanException}. */
final class UnaryAnswer<T> implements StreamObserver<T> {
  private final CompletableFuture<T> future = new CompletableFuture<>();

  /** A unary method of the asynchronous stub {@code S}. */
  interface StubMethod<S, Q, T> {
    void call(S stub, Q request, StreamObserver<T> observer);
  }

  /** Calls a method of a stub and returns its response. */
  static <S, Q, T> CompletableFuture<T> call(S stub, StubMethod<S, Q, T> method, Q request) {
    UnaryAnswer<T> answer = new UnaryAnswer<>();
    method.call(stub, request, answer);
    return answer.future;
  }

  @Override
  public void onNext(T response) {
    future.complete(response);
  }

  @Override
  public void onError(Throwable failure) {
    future.completeExceptionally(GrpcErrors.fromStatus(failure));
  }

  @Override
  public void onCompleted() {
    future.completeExceptionally(
        CapstanException.of(Failure.INTERNAL, "the call ended without a response"));
  }
}
