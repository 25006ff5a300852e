package io.capstan.jepsen.nemesis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Restarts n2 while the host name of n1 does not resolve. */
class NameActionTest {
  /** The calls made to the nodes and the network. */
  private final List<String> done = new ArrayList<>();

  private final FakeNetwork network = new FakeNetwork(List.of("n1", "n2", "n3"), done);
  private long nanos;

  private final Action action =
      new NameAction(
          () -> nanos,
          network,
          new RecordingNode("n1", done),
          new RecordingNode("n2", done),
          List.of(new RecordingNode("n3", done)),
          node -> done.add("await " + node.id()));

  @Test
  void theNameIsRemovedBeforeThePeerRestarts() {
    action.inject();
    assertEquals(List.of("forget n1", "kill n2", "start n2", "await n2"), done);
    assertEquals(Set.of("n1"), action.nodes());
  }

  @Test
  void theFaultIsActiveWhileThePeerReachesAllButTheUnresolvableNode() {
    action.inject();
    assertEquals(OptionalLong.empty(), action.activeSince());
    network.connect("n2", "n3");
    nanos = 5;
    assertEquals(OptionalLong.of(5), action.activeSince());
    network.connect("n2", "n1");
    assertEquals(OptionalLong.empty(), action.activeSince());
  }

  @Test
  void theFaultIsHealedOnceThePeerReconnects() {
    action.end();
    assertEquals(OptionalLong.empty(), action.healedSince());
    network.connect("n2", "n1");
    nanos = 9;
    assertEquals(OptionalLong.of(9), action.healedSince());
  }
}
