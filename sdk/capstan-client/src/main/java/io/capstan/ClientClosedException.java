package io.capstan;

import org.jspecify.annotations.Nullable;

/** Thrown if the client was closed before the request was served. The request had no effect. */
public final class ClientClosedException extends CapstanException {
  private static final long serialVersionUID = 1;

  ClientClosedException(Failure failure, @Nullable String message, Throwable cause) {
    super(failure, message, cause, null);
  }

  @Override
  CapstanException withCallerStack() {
    return new ClientClosedException(failure(), getMessage(), this);
  }
}
