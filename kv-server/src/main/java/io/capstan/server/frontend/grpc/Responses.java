package io.capstan.server.frontend.grpc;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Futures;
import io.capstan.v1.Error;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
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
    Futures.onCompletion(
        done,
        (response, failure) -> {
          if (failure == null) {
            respond(response, answer);
          } else {
            answer.onError(GrpcErrors.toStatus(error(failure)));
          }
        });
  }

  private static <R> void respond(R response, StreamObserver<R> answer) {
    try {
      answer.onNext(response);
    } catch (RuntimeException failure) {
      if (!(answer instanceof ServerCallStreamObserver<?> call && call.isCancelled())) {
        answer.onError(GrpcErrors.toStatus(internal(failure).error()));
      }
      return;
    }
    answer.onCompleted();
  }

  /**
   * Logs an exception that prevented a response, and returns the error to send instead. The error
   * is never definite, because the request may have taken effect.
   */
  static CapstanException internal(Throwable thrown) {
    Throwable cause = Futures.unwrap(thrown);
    if (!(cause instanceof RejectedExecutionException)) { // expected while the node stops
      LOG.error("Failed to respond to a request", cause);
    }
    return CapstanException.of(Failure.INTERNAL, "the node failed to respond: " + cause);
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
