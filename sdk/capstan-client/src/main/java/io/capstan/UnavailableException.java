package io.capstan;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if no node could serve a request by its deadline. The request had no effect and can be
 * retried.
 */
public final class UnavailableException extends CapstanException {
  private static final long serialVersionUID = 1;

  UnavailableException(Failure failure, @Nullable String message, Throwable cause) {
    super(failure, message, cause, null);
  }

  @Override
  CapstanException withCallerStack() {
    return new UnavailableException(failure(), getMessage(), this);
  }
}
