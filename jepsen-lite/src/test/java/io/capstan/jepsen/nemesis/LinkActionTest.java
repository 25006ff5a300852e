package io.capstan.jepsen.nemesis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.network.Disturbance;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class LinkActionTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  private final FakeNetwork network = new FakeNetwork(NODES);

  private OptionalLong activeSince() {
    return new LinkAction(network, () -> 7, NODES, network.links(), new Disturbance.Loss(0.1))
        .activeSince();
  }

  /** The fault need not affect every link, because followers rarely exchange messages. */
  @Test
  void aMessageFaultIsActiveOnceItAffectsEveryNodeInBothDirections() {
    network.hit("n1", "n2");
    network.hit("n1", "n3");
    network.hit("n2", "n1");
    assertEquals(OptionalLong.empty(), activeSince(), "no message from n3 was affected yet");
    network.hit("n3", "n1");
    assertEquals(OptionalLong.of(7), activeSince());
  }
}
