package io.capstan.server.observability.metrics;

import io.capstan.error.Failure;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.io.IOException;
import java.util.function.Function;

/**
 * A stream tracer that counts the outcome of each gRPC call. Unlike an interceptor, it also sees
 * the calls that the transport refuses. Their error codes follow from the gRPC status; code that
 * knows the exact error reports it to {@link #current} before closing the call. Thread-safe.
 */
public final class CallOutcomes extends ServerStreamTracer.Factory {
  private static final Context.Key<ClientRequest> REQUEST =
      Context.keyWithDefault("capstan-request", ClientRequest.UNCOUNTED);

  private final Function<String, ClientRequest> requests;

  /** Creates a factory. {@code requests} begins a request, given the full name of its method. */
  public CallOutcomes(Function<String, ClientRequest> requests) {
    this.requests = requests;
  }

  /** Returns the request of the current gRPC call. */
  public static ClientRequest current() {
    return REQUEST.get();
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    ClientRequest request = requests.apply(method);
    return new ServerStreamTracer() {
      @Override
      public Context filterContext(Context context) {
        return context.withValue(REQUEST, request);
      }

      @Override
      public void streamClosed(Status status) {
        if (status.isOk()) {
          request.answered(null);
        } else if (isDisconnect(status)) {
          request.abandoned();
        } else {
          request.answered(failureOf(status));
        }
      }
    };
  }

  private static boolean isDisconnect(Status status) {
    return switch (status.getCode()) {
      case CANCELLED, DEADLINE_EXCEEDED, UNAVAILABLE -> true;
      default -> status.getCause() instanceof IOException;
    };
  }

  /** Returns the error code that is closest to a gRPC status other than OK. */
  public static Failure failureOf(Status status) {
    return switch (status.getCode()) {
      case INVALID_ARGUMENT, FAILED_PRECONDITION, NOT_FOUND, ALREADY_EXISTS ->
          Failure.INVALID_ARGUMENT;
      case OUT_OF_RANGE -> Failure.LIMIT_EXCEEDED;
      // gRPC also uses this status for a message above the size limit.
      case RESOURCE_EXHAUSTED ->
          String.valueOf(status.getDescription()).contains("exceeds maximum size")
              ? Failure.LIMIT_EXCEEDED
              : Failure.OVERLOADED;
      case UNAUTHENTICATED -> Failure.UNAUTHENTICATED;
      case PERMISSION_DENIED -> Failure.PERMISSION_DENIED;
      case UNIMPLEMENTED -> Failure.OPERATION_UNSUPPORTED;
      case UNAVAILABLE -> Failure.UNAVAILABLE;
      case CANCELLED, DEADLINE_EXCEEDED -> Failure.DEADLINE_EXCEEDED;
      default -> Failure.INTERNAL;
    };
  }
}
