package io.capstan;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if a transaction {@linkplain TransactionContext#require requires} a lock or leadership
 * that was released or taken over. Nothing was written, and the {@link Hold} will never be valid
 * again. The error code is {@link Failure#LEASE_UNKNOWN}.
 */
public final class LockLostException extends RefusedException {
  private static final long serialVersionUID = 1;

  LockLostException(@Nullable String message, Throwable cause) {
    super(Failure.LEASE_UNKNOWN, message, cause);
  }

  @Override
  CapstanException withCallerStack() {
    return new LockLostException(getMessage(), this);
  }
}
