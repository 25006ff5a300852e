package io.capstan.server.coordinator.request;

import com.google.protobuf.ByteString;
import io.capstan.v1.Error;
import io.capstan.v1.OutcomeHeader;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The response to one subpack of packed puts. */
public sealed interface PackedPutsResponse {
  /**
   * The answer to all puts.
   *
   * @param shared the session token and receipt of all puts, or their error
   * @param superseded the positions of the puts that lost to a later stamp
   */
  record Answered(OperationResponse shared, Set<Integer> superseded)
      implements PackedPutsResponse {}

  /**
   * The results in a STRONG keyspace. A put with neither a version nor an error is deferred like
   * {@link Deferred#UNSENT}.
   *
   * @param header the header of every put that is not deferred
   * @param versions one per put, which is empty unless the put was written
   * @param errors the errors by position
   */
  record Logged(OutcomeHeader header, List<ByteString> versions, Map<Integer, Error> errors)
      implements PackedPutsResponse {
    public int written() {
      return versions.size() - Collections.frequency(versions, ByteString.EMPTY);
    }

    public boolean isDeferred(int position) {
      return versions.get(position).isEmpty() && !errors.containsKey(position);
    }
  }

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
