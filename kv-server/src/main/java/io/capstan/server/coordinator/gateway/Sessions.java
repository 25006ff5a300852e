package io.capstan.server.coordinator.gateway;

import com.google.protobuf.ByteString;
import io.capstan.protocol.Feature;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.metadata.ClusterState;
import io.capstan.session.SessionToken;
import io.capstan.session.UnsettledFloors;
import io.capstan.v1.OutcomeHeader;
import io.capstan.version.Stamp;
import java.util.HashMap;
import java.util.Map;

/** Session token merging for clients that only pass on the last token they received. */
final class Sessions {
  private Sessions() {}

  /**
   * Returns the token that covers both {@code sent} and the response to a request that carried it.
   */
  static SessionToken merge(ClusterState state, SessionToken sent, OutcomeHeader response) {
    SessionToken seen = state.session(response.getSession());
    if (!response.hasUnsettled()
        || !state.supports(Feature.COMPACT_SESSION_TOKENS)) { // release 1 needs every exact floor
      return sent.mergeByKeyspace(seen);
    }
    // Rows on a majority need no floor of their own, which keeps the token small (quorums.md Q7).
    Map<Integer, UnsettledFloors> floors = sent.unsettled();
    floors.replaceAll((keyspace, rows) -> without(keyspace, rows, seen, response.getCrdt()));
    return sent.withoutUnsettled()
        .mergeSettled(seen)
        .withUnsettled(floors)
        .mergeByKeyspace(state.session(response.getUnsettled()));
  }

  /** Removes the floors that {@code seen} supersedes. A CRDT's stamp implies no earlier stamp. */
  private static UnsettledFloors without(
      int keyspace, UnsettledFloors rows, SessionToken seen, boolean crdt) {
    Map<Long, Stamp> exact = new HashMap<>(rows.exact());
    exact
        .entrySet()
        .removeIf(floor ->
            seen.exact(keyspace, floor.getKey())
                .map(stamp -> stamp.compareTo(floor.getValue()))
                .filter(order -> crdt ? order == 0 : order >= 0)
                .isPresent());
    return new UnsettledFloors(exact, rows.evicted());
  }

  /** Replaces the token fragments of a response with the merged token. */
  static OperationResponse merged(
      ClusterState state, SessionToken sent, OperationResponse response) {
    if (sent.isEmpty() && !response.header().hasUnsettled()) {
      return response;
    }
    return with(merge(state, sent, response.header()), response);
  }

  static OperationResponse with(SessionToken token, OperationResponse response) {
    ByteString bytes = token.isEmpty() ? ByteString.EMPTY : ByteString.copyFrom(token.toBytes());
    return new OperationResponse(
        response.header().toBuilder().setSession(bytes).clearUnsettled().clearCrdt().build(),
        response.outcome());
  }
}
