package io.capstan;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The base class of request failures. Catch a subclass to decide how to react; {@link #failure}
 * gives the exact error code.
 */
public abstract sealed class CapstanException extends RuntimeException
    permits RefusedException,
        UnavailableException,
        OutcomeUnknownException,
        ClientClosedException,
        InterruptedRequestException {
  private static final long serialVersionUID = 1;

  private final Failure failure;
  private final transient @Nullable PendingWrite write;

  CapstanException(
      Failure failure, @Nullable String message, Throwable cause, @Nullable PendingWrite write) {
    super(message, cause);
    this.failure = failure;
    this.write = write;
  }

  /** Returns the error code, as listed in {@code docs/reference/errors.md}. */
  public Failure failure() {
    return failure;
  }

  /**
   * Returns a handle for resolving a write that may have been applied. It is empty if no write can
   * have been applied, or if a retry could not reveal the outcome.
   */
  public Optional<PendingWrite> pendingWrite() {
    return Optional.ofNullable(write);
  }

  /** Returns a copy that has the calling thread's stack trace and this exception as its cause. */
  abstract CapstanException withCallerStack();
}
