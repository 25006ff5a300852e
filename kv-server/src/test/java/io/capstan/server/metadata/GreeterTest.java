package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.HelloRequest;
import io.capstan.peer.v1.HelloResponse;
import io.capstan.server.transport.FormatRanges;
import io.capstan.server.transport.Greeting;
import io.capstan.v1.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** How {@code n1} verifies the identity of peers in the hello handshake. */
class GreeterTest {
  private final MembershipView view = new MembershipView();
  private final AtomicBoolean recovering = new AtomicBoolean();
  private final List<Node> arrived = new ArrayList<>();
  private final Greeter greeter =
      new Greeter(
          greeting(Clusters.ID, Clusters.node(1)),
          Clusters.three(),
          view,
          recovering::get,
          arrived::add,
          () -> List.of(7L, 9L));

  @Test
  void theResponseHasTheNodeItsLeadershipsAndTheMembers() {
    HelloResponse before = greeter.answer(hello(Clusters.node(2)));
    assertEquals(Clusters.node(1), before.getNode());
    assertEquals(List.of(), before.getMembersList());
    assertEquals(2, before.getLeads());
    assertEquals(List.of(7L, 9L), before.getLedLineagesList());
    view.advance(Clusters.formed());
    assertEquals(Clusters.three(), greeter.answer(hello(Clusters.node(2))).getMembersList());
  }

  @Test
  void beforeBootstrapAnInitialMemberMustUseItsConfiguredAddress() {
    Node elsewhere = Clusters.node(2).toBuilder().setAddress("x:7400").build();
    assertRefused(Failure.NODE_ID_TAKEN, hello(elsewhere));
    greeter.answer(hello(Clusters.node(2).toBuilder().setIncarnation("any").build()));
    greeter.answer(hello(Clusters.node(9)));
  }

  @Test
  void afterBootstrapAMemberMustHaveItsRecordedDisk() {
    view.advance(Clusters.formed());
    Node moved = Clusters.node(2).toBuilder().setAddress("x:7400").build();
    greeter.answer(hello(moved));
    assertEquals(List.of(moved), arrived);
    Node wiped = Clusters.node(2).toBuilder().setIncarnation("new").build();
    assertRefused(Failure.DISK_REPLACED, hello(wiped));
    assertRefused(Failure.NODE_ID_TAKEN, hello(wiped.toBuilder().setAddress("x:7400").build()));
    greeter.answer(hello(Clusters.node(9)));
  }

  @Test
  void aMemberThatMayRejoinIsNotToldThatItsIdIsTaken() {
    var permitted = Clusters.formed().toBuilder();
    permitted.getNodesBuilder(1).setMayRejoin(true);
    view.advance(permitted.build());
    Node wiped = Clusters.node(2).toBuilder().setIncarnation("new").setAddress("x:7400").build();

    var refusal = assertThrows(CapstanException.class, () -> greeter.answer(hello(wiped)));

    assertEquals(Failure.DISK_REPLACED, refusal.failure());
    assertTrue(refusal.toString().contains("has permission to rejoin"), refusal::toString);
  }

  @Test
  void helloIsUnavailableUntilTheMetadataIsRecovered() {
    recovering.set(true);
    assertRefused(Failure.UNAVAILABLE, hello(Clusters.node(2)));
    view.advance(Clusters.formed());
    greeter.answer(hello(Clusters.node(2)));
  }

  @Test
  void aNodeOfAnotherClusterOrFormatIsRefused() {
    assertRefused(Failure.WRONG_CLUSTER, greeting("other", Clusters.node(2)).request());
    HelloRequest.Builder newer = hello(Clusters.node(2)).toBuilder();
    newer.getFormatsBuilder().getLogBuilder().setFrom(99).setTo(99);
    assertRefused(Failure.VERSION_UNSUPPORTED, newer.build());
  }

  private void assertRefused(Failure failure, HelloRequest request) {
    var refusal = assertThrows(CapstanException.class, () -> greeter.answer(request));
    assertEquals(failure, refusal.failure());
  }

  private static HelloRequest hello(Node node) {
    return greeting(Clusters.ID, node).request();
  }

  private static Greeting greeting(String cluster, Node node) {
    return new Greeting(cluster, node, FormatRanges.OURS);
  }
}
