package io.capstan;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if a thread is interrupted while waiting for a request. The thread's interrupt status
 * remains set. The request is not canceled, so a write may still be applied; use {@link
 * #pendingWrite} to learn its outcome.
 */
public final class InterruptedRequestException extends CapstanException {
  private static final long serialVersionUID = 1;

  InterruptedRequestException(String message, Throwable cause, @Nullable PendingWrite write) {
    super(Failure.INTERRUPTED, message, cause, write);
  }

  @Override
  CapstanException withCallerStack() {
    return this;
  }
}
