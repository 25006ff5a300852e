package io.capstan.error;

import io.capstan.v1.Error;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/**
 * The failure of a request that was not served or whose outcome is unknown. Both clients and
 * servers throw it, and may subclass it to add information. Immutable.
 *
 * <p>The exception carries the protocol's {@link Error} unchanged. Only {@link Failure#INTERNAL}
 * has a stack trace, because the other failures are expected and frequent on a busy server.
 */
public class CapstanException extends RuntimeException {
  private final Error error;
  private final Failure failure;

  protected CapstanException(Error error) {
    super(describe(error), null, false, Failure.of(error.getCode()) == Failure.INTERNAL);
    this.error = error;
    this.failure = Failure.of(error.getCode());
  }

  /**
   * Creates an exception for a failure that was detected locally.
   *
   * @param message a human-readable description: what was wrong, the value, the limit, and what to
   *     do
   */
  public static CapstanException of(Failure failure, String message) {
    return from(Error.newBuilder().setCode(failure.proto()).setMessage(message).build());
  }

  /** Creates an exception for an error that was received. */
  public static CapstanException from(Error error) {
    return new CapstanException(error);
  }

  /**
   * Unwraps the failure of a stage or future. Returns the underlying {@code CapstanException} if
   * there is one, and maps any other cause, such as a bug or a disk failure, to {@link
   * Failure#INTERNAL}.
   */
  public static CapstanException from(Throwable thrown) {
    Throwable cause = thrown;
    while ((cause instanceof CompletionException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause instanceof CapstanException failure
        ? failure
        : of(Failure.INTERNAL, "the node failed: " + cause);
  }

  /** Returns a copy that names the node to try next. */
  public CapstanException withTryNode(String nodeId) {
    return from(error.toBuilder().setTryNode(nodeId).build());
  }

  /** Returns a copy that specifies how long to wait before retrying. */
  public CapstanException withRetryAfterMillis(int retryAfterMillis) {
    if (retryAfterMillis < 0) {
      throw new IllegalArgumentException("retryAfterMillis is " + retryAfterMillis + ", below 0");
    }
    return from(error.toBuilder().setRetryAfterMillis(retryAfterMillis).build());
  }

  /** Returns the kind of failure, for callers to switch on. */
  public Failure failure() {
    return failure;
  }

  /** Returns the error in its wire form. */
  public Error error() {
    return error;
  }

  private static String describe(Error error) {
    Failure failure = Failure.of(error.getCode());
    String message = error.getMessage().isEmpty() ? failure.meaning() : error.getMessage();
    return failure + ": " + message;
  }
}
