package io.capstan;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if a request was rejected. It had no effect and never will, and retrying it will fail the
 * same way.
 */
public sealed class RefusedException extends CapstanException
    permits OutOfBoundsException, LockLostException {
  private static final long serialVersionUID = 1;

  RefusedException(Failure failure, @Nullable String message, Throwable cause) {
    super(failure, message, cause, null);
  }

  @Override
  CapstanException withCallerStack() {
    return new RefusedException(failure(), getMessage(), this);
  }
}
