package io.capstan;

import io.capstan.client.retry.UnknownWrite;
import io.capstan.runtime.Futures;
import io.capstan.util.Spelling;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Translates exceptions of the low-level client into those of the public API. */
final class Failures {

  /** Failures that are final for the rejected request, although a new one may succeed later. */
  private static final Set<Failure> TRANSIENT =
      EnumSet.of(
          Failure.DISK_FULL,
          Failure.TRANSACTION_CONFLICT,
          Failure.SESSION_EXPIRED,
          Failure.SEQUENCE_TOO_FAR,
          Failure.STAMP_TOO_OLD);

  private Failures() {}

  static CapstanException of(io.capstan.error.CapstanException failure, String request) {
    return of(failure, request, null);
  }

  /** Unwraps and translates the failure of a low-level stage that has no pending write. */
  static Throwable translate(Throwable thrown, String request) {
    Throwable cause = Futures.unwrap(thrown);
    return cause instanceof io.capstan.error.CapstanException failure
        ? of(failure, request)
        : cause;
  }

  /**
   * Translates a failure into the matching subclass of {@link CapstanException}.
   *
   * @param request a description for messages, such as {@code put of orders/1042}
   * @param write the pending write, or null if there is none or its outcome cannot be resolved
   */
  static CapstanException of(
      io.capstan.error.CapstanException failure, String request, @Nullable PendingWrite write) {
    Failure code = Failure.valueOf(failure.failure().name());
    String message = Spelling.visible(request + ": " + failure.getMessage());
    if (code == Failure.INTERRUPTED) {
      return new InterruptedRequestException(message, failure, write);
    }
    if (code == Failure.CLIENT_CLOSED) {
      return new ClientClosedException(code, message, failure);
    }
    if (code == Failure.OUTCOME_UNKNOWN) {
      return new OutcomeUnknownException(code, message, failure, write);
    }
    return failure.failure().retryable()
            || !failure.failure().definite()
            || TRANSIENT.contains(code)
        ? new UnavailableException(code, message, failure)
        : new RefusedException(code, message, failure);
  }

  /** Returns the retryable write that {@code failure} carries, or null if there is none. */
  static @Nullable UnknownWrite unknownWrite(Throwable failure) {
    return UnknownWrite.of(failure).orElse(null);
  }

  /** Returns the exception to rethrow, with this thread's stack trace if it is this library's. */
  static RuntimeException withCallerStack(Throwable cause) {
    if (cause instanceof CapstanException failure) {
      return failure.withCallerStack();
    }
    if (cause instanceof CodecException failure) {
      return new CodecException(String.valueOf(failure.getMessage()), failure);
    }
    if (cause instanceof RuntimeException failure) { // thrown by a codec or an application callback
      return failure;
    }
    return new IllegalStateException("the client failed; this is a bug", cause);
  }
}
