package io.capstan;

import org.jspecify.annotations.Nullable;

/** The request did not happen and will not, and the same one will be refused again. */
public final class RefusedException extends CapstanException {
  private static final long serialVersionUID = 1;

  RefusedException(Failure failure, @Nullable String message, Throwable cause) {
    super(failure, message, cause, null);
  }

  @Override
  CapstanException here() {
    return new RefusedException(failure(), getMessage(), this);
  }
}
