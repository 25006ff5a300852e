package io.capstan.server.node;

import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import java.time.Duration;

/**
 * The timeouts of unary calls to members. A call may have to connect first, and a timeout drops the
 * connection, so a timeout that is too short would keep the round trip from ever being measured.
 *
 * @param handshake the shortest timeout for a member that may be distant
 */
record CallTimeouts(String self, MembershipView view, Duration handshake) {
  /** The round trips of a first call: TCP, TLS, HTTP/2, the handshake and the call itself. */
  private static final int ROUND_TRIPS = 5;

  Duration of(String node, Duration onLan) {
    ClusterState state = view.get();
    long nanos = view.roundTrips().nanos(node);
    Duration extended = onLan.plusNanos(ROUND_TRIPS * nanos);
    boolean mayBeDistant = nanos == 0 || !state.regionOf(node).equals(state.regionOf(self));
    return mayBeDistant && extended.compareTo(handshake) < 0 ? handshake : extended;
  }
}
