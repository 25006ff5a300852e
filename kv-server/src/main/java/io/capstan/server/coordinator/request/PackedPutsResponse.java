package io.capstan.server.coordinator.request;

import java.util.Set;

/** The response to packed puts, which are answered or deferred together. */
public sealed interface PackedPutsResponse {
  /**
   * The answer to all puts.
   *
   * @param shared the session token and receipt of all puts, or their error
   * @param superseded the positions of the puts that lost to a later stamp
   */
  record Answered(OperationResponse shared, Set<Integer> superseded)
      implements PackedPutsResponse {}

  /** A request to the caller to execute each put singly. */
  enum Deferred implements PackedPutsResponse {
    /** No replica has received the rows. */
    UNSENT,
    /**
     * Replicas may have the rows, so the caller must use {@link
     * OperationResponse#afterEarlierAttempt}.
     */
    SENT
  }
}
