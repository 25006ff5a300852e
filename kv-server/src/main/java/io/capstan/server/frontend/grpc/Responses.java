package io.capstan.server.frontend.grpc;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.v1.Error;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Helpers that turn the result of a unary call into its gRPC response. */
final class Responses {
  private static final Logger LOG = LoggerFactory.getLogger(Responses.class);

  private Responses() {}

  /** Runs the work and sends exactly one response or error. */
  static <R> void send(Supplier<CompletionStage<R>> work, StreamObserver<R> answer) {
    CompletionStage<R> done;
    try {
      done = work.get();
    } catch (RuntimeException failure) {
      done = CompletableFuture.failedFuture(failure);
    }
    var unused =
        done.whenComplete(
            (response, failure) -> {
              if (failure == null) {
                answer.onNext(response);
                answer.onCompleted();
              } else {
                answer.onError(GrpcErrors.toStatus(error(failure)));
              }
            });
  }

  /** Converts a failure to the error for the caller, and logs it if it is an internal error. */
  static Error error(Throwable failure) {
    CapstanException refusal = CapstanException.from(failure);
    if (refusal.failure() == Failure.INTERNAL) {
      LOG.error("a call failed", failure);
    }
    return refusal.error();
  }
}
