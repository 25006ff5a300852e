package io.capstan.client;

import java.time.Duration;

/**
 * A node's record of how it served a request, plus the client's own measurements.
 *
 * @param served the receipt from the node that served the request
 * @param attempts the number of attempts, which is 1 if there was no retry, and 0 if the near cache
 *     answered
 * @param nodeAddress the {@code host:port} that responded
 * @param elapsed the time from the call to the response, including retries and backoff
 */
public record Receipt(
    io.capstan.v1.Receipt served, int attempts, String nodeAddress, Duration elapsed) {
  /** Returns true if the near cache answered. The staleness bound then counts from the call. */
  public boolean fromCache() {
    return attempts == 0;
  }
}
