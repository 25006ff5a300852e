package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How a node handles members whose addresses have changed. */
class AddressChangesTest {
  private static final Node MOVED =
      Clusters.node(2).toBuilder().setAddress("x:7400").setRaftAddress("x:7500").build();

  private final MembershipView view = new MembershipView();
  private final FakePeers peers = new FakePeers();
  private final List<CapstanException> stopped = new ArrayList<>();

  @BeforeEach
  void form() {
    view.advance(Clusters.formed());
  }

  private AddressChanges of(Node self, String... configured) {
    return new AddressChanges(
        self,
        List.of(configured),
        view,
        new MetadataGroup(view, peers, Duration.ofSeconds(1), Timers.system()),
        peers,
        Ticker.system(),
        stopped::add);
  }

  @Test
  void aNewAddressIsAcceptedIfTheOldOneIsUnreachable() {
    of(Clusters.node(1)).arrived(MOVED);
    assertEquals("x:7400", view.addresses().get("n2"));
  }

  @Test
  void aNewAddressIsAcceptedIfAnotherNodeHasTheOldOne() {
    peers.greets("h2:7400", Clusters.node(3), List.of());
    of(Clusters.node(1)).arrived(MOVED);
    assertEquals("x:7400", view.addresses().get("n2"));
  }

  @Test
  void aNewAddressIsAcceptedIfBothReachTheSameProcess() {
    peers.greets("h2:7400", MOVED, List.of());
    of(Clusters.node(1)).arrived(MOVED);
    assertEquals("x:7400", view.addresses().get("n2"));
  }

  @Test
  void aCopyOfADiskIsRefusedWhileTheMemberRuns() {
    peers.greets("h2:7400", Clusters.node(2), List.of());
    AddressChanges first = of(Clusters.node(1));
    var asking = assertThrows(CapstanException.class, () -> first.arrived(MOVED));
    assertEquals(Failure.UNAVAILABLE, asking.failure());
    var refusal = assertThrows(CapstanException.class, () -> first.arrived(MOVED));
    assertEquals(Failure.NODE_ID_TAKEN, refusal.failure());
    assertEquals("h2:7400", view.addresses().get("n2"));
  }

  @Test
  void membersThatHaveAllMovedMeetAtTheConfiguredAddresses() {
    peers.greets("x:7400", MOVED, List.of());
    of(Clusters.node(1), "h1:7400", "x:7400").run();
    assertEquals("x:7400", view.addresses().get("n2"));
  }

  @Test
  void aNodeStopsWhenAnotherProcessRunsWithItsDisk() {
    peers.greets("h2:7400", Clusters.node(2), List.of());
    of(MOVED).run();
    assertEquals(List.of(Failure.NODE_ID_TAKEN), stopped.stream().map(e -> e.failure()).toList());
  }

  @Test
  void aNodeKeepsItsAddressWhenItsCloneConnects() {
    of(Clusters.node(2)).arrived(MOVED);
    assertEquals("h2:7400", view.addresses().get("n2"));
  }

  @Test
  void aMovedNodeKeepsRunningIfItHasNoClone() {
    of(MOVED).run();
    assertEquals(List.of(), stopped);
  }

  @Test
  void anAddressChangeRequiresTheMembersDiskIncarnation() {
    assertEquals("x:7400", move(MOVED).getNodes(1).getAddress());
    Node wiped = MOVED.toBuilder().setIncarnation("0000000000000099").build();
    MetadataResult result =
        MetadataTransition.apply(
            Clusters.formed(), MetadataCommand.newBuilder().setMoveNode(wiped).build());
    assertEquals(Failure.NODE_ID_TAKEN.proto(), result.getError().getCode());
    assertEquals(Clusters.formed(), result.getMetadata());
  }

  private static ClusterMetadata move(Node node) {
    return MetadataTransition.apply(
            Clusters.formed(), MetadataCommand.newBuilder().setMoveNode(node).build())
        .getMetadata();
  }
}
