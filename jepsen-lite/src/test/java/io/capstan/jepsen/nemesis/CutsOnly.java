package io.capstan.jepsen.nemesis;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.UnsupportedFaultException;
import java.time.Duration;
import java.util.List;

/** Shared assertions for networks whose only supported fault is a cut. */
public final class CutsOnly {
  private CutsOnly() {}

  /** Asserts that delay, loss, duplication and reordering are refused. */
  public static void assertRefusesAllElse(FaultyNetwork network) {
    for (Disturbance how :
        List.of(
            new Disturbance.Delay(Duration.ofMillis(1), Duration.ZERO),
            new Disturbance.Loss(1),
            new Disturbance.Duplicate(1),
            new Disturbance.Reorder(1))) {
      assertThrows(
          UnsupportedFaultException.class,
          () -> network.disturb(network.links(), how),
          how::toString);
    }
  }
}
