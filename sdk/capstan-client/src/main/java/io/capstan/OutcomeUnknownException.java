package io.capstan;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A write that may have happened: it was sent, and no answer came by its deadline. {@link
 * #pendingWrite} sends it again under its id, so that it counts once.
 */
public final class OutcomeUnknownException extends CapstanException {
  private static final long serialVersionUID = 1;

  OutcomeUnknownException(
      Failure failure, @Nullable String message, Throwable cause, @Nullable PendingWrite write) {
    super(failure, message, cause, write);
  }

  /**
   * The write's id as text for logs, {@link Capstan#outcome} and {@code kv outcome}; the message
   * has it, too. Empty: to ask could tell nothing.
   */
  public Optional<String> requestId() {
    return pendingWrite().flatMap(PendingWrite::requestId);
  }

  @Override
  CapstanException here() {
    return new OutcomeUnknownException(failure(), getMessage(), this, pendingWrite().orElse(null));
  }
}
