package io.capstan.server.eventual.quorum;

import io.capstan.error.CapstanException;
import java.util.Optional;

/** Thrown when a replica request fails or times out in background work, such as anti-entropy. */
public final class ReplicaLostException extends Exception {
  private static final long serialVersionUID = 1;

  public ReplicaLostException(Throwable cause) {
    super(cause);
  }

  /** Returns the replica's error response, or empty after a timeout or an unexpected exception. */
  public Optional<CapstanException> refusal() {
    return getCause() instanceof CapstanException refusal ? Optional.of(refusal) : Optional.empty();
  }

  public String reason() {
    return refusal().map(Throwable::getMessage).orElse("" + getCause());
  }
}
