package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.metadata.MembershipView;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CallTimeoutsTest {
  @Test
  void aCallHasTimeToConnectUnlessTheMemberIsKnownToBeNear() {
    var view = new MembershipView();
    var timeouts = new CallTimeouts("n1", view, Duration.ofSeconds(2));
    view.roundTrips().record("near", Duration.ofMillis(1).toNanos());
    view.roundTrips().record("far", Duration.ofMillis(400).toNanos());

    assertEquals(
        List.of(505L, 2500L, 2000L),
        Stream.of("near", "far", "unknown")
            .map(node -> timeouts.of(node, Duration.ofMillis(500)).toMillis())
            .toList());
  }
}
