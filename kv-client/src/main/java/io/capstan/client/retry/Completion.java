package io.capstan.client.retry;

import io.capstan.v1.Outcome;
import io.capstan.v1.Receipt;

/**
 * The successful result of a call.
 *
 * @param outcome the outcome, which is never an error
 * @param receipt the node's receipt, or the default instance if none was requested
 * @param attempts the number of attempts, which is 1 if there was no retry
 * @param address the {@code host:port} that responded
 * @param elapsedNanos the time from the call to the response
 * @param settled false if fewer than a majority of all replicas may have a row in the response. One
 *     region's majority does not count, because the region can be lost
 */
public record Completion(
    Outcome outcome,
    Receipt receipt,
    int attempts,
    String address,
    long elapsedNanos,
    boolean settled) {}
