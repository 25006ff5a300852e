package io.capstan;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A request that was not served. The classes below it are what to catch; {@link #failure} says
 * exactly what was wrong.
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

  /**
   * Made by the classes below.
   *
   * @param write that may have happened; null: none did
   */
  CapstanException(
      Failure failure, @Nullable String message, Throwable cause, @Nullable PendingWrite write) {
    super(message, cause);
    this.failure = failure;
    this.write = write;
  }

  /** What was wrong, as {@code docs/errors.md} lists it. */
  public Failure failure() {
    return failure;
  }

  /**
   * The write that may have happened; with it the outcome can be had. Empty: none may have, or to
   * send it again could tell no more.
   */
  public Optional<PendingWrite> pendingWrite() {
    return Optional.ofNullable(write);
  }

  /** The same failure with the stack of the calling thread, and this as its cause. */
  abstract CapstanException here();
}
