package io.capstan;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if a write may or may not have been applied, typically because it was sent but no response
 * arrived by the deadline. Use {@link #pendingWrite} to retry it under the same request id, so that
 * it is applied at most once.
 */
public final class OutcomeUnknownException extends CapstanException {
  private static final long serialVersionUID = 1;

  OutcomeUnknownException(
      Failure failure, @Nullable String message, Throwable cause, @Nullable PendingWrite write) {
    super(failure, message, cause, write);
  }

  /**
   * Returns the write's request id, for logs, {@link Capstan#outcome} and {@code kv outcome}. The
   * id also appears in the message. Returns empty if the write's outcome cannot be looked up by ID.
   */
  public Optional<String> requestId() {
    return pendingWrite().flatMap(PendingWrite::requestId);
  }

  @Override
  CapstanException withCallerStack() {
    return new OutcomeUnknownException(failure(), getMessage(), this, pendingWrite().orElse(null));
  }
}
