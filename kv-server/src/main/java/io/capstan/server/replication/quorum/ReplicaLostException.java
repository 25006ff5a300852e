package io.capstan.server.replication.quorum;

import io.capstan.error.CapstanException;
import java.util.Optional;

/**
 * Thrown when a request to a replica fails or times out during anti-entropy or other background
 * work.
 */
public final class ReplicaLostException extends Exception {
  private static final long serialVersionUID = 1;

  ReplicaLostException(Throwable cause) {
    super(cause);
  }

  /** Returns the replica's error response, or empty after a timeout or an unexpected exception. */
  public Optional<CapstanException> refusal() {
    return getCause() instanceof CapstanException refusal ? Optional.of(refusal) : Optional.empty();
  }

  /** Returns a human-readable description of the failure. */
  public String reason() {
    return refusal().map(Throwable::getMessage).orElse("" + getCause());
  }
}
