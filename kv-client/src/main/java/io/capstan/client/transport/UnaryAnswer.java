package io.capstan.client.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** Adapts a unary gRPC response to a future, which fails with a {@link CapstanException}. */
final class UnaryAnswer<T> implements StreamObserver<T> {
  final CompletableFuture<T> future = new CompletableFuture<>();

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
