package io.capstan;

import org.jspecify.annotations.Nullable;

/**
 * The request did not happen: nobody who could serve it was reached by its deadline. It may be sent
 * again.
 */
public final class UnavailableException extends CapstanException {
  private static final long serialVersionUID = 1;

  UnavailableException(Failure failure, @Nullable String message, Throwable cause) {
    super(failure, message, cause, null);
  }

  @Override
  CapstanException here() {
    return new UnavailableException(failure(), getMessage(), this);
  }
}
