package io.capstan;

import org.jspecify.annotations.Nullable;

/**
 * The thread was interrupted while it waited; it stays interrupted. The request goes on: a write
 * may happen, and {@link #pendingWrite} tells whether it did.
 */
public final class InterruptedRequestException extends CapstanException {
  private static final long serialVersionUID = 1;

  InterruptedRequestException(String message, Throwable cause, @Nullable PendingWrite write) {
    super(Failure.INTERRUPTED, message, cause, write);
  }

  @Override
  CapstanException here() {
    return this;
  }
}
