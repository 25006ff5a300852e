package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.v1.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class MembershipViewTest {
  private static final ClusterMetadata FORMED = Clusters.formed();

  private final MembershipView view = new MembershipView();

  @Test
  void beforeThereIsAClusterTheIntroducedMembersAreKnown() {
    assertFalse(view.get().formed());
    view.introduce(List.of(Clusters.node(2)));
    assertEquals(Map.of("n2", "h2:7400"), view.addresses());
    view.advance(Clusters.formed());
    assertEquals(Clusters.three(), view.members());
  }

  @Test
  void anAnnouncedAddressAppliesUntilTheMetadataChangesIt() {
    view.advance(FORMED);
    view.moved(Clusters.node(2).toBuilder().setAddress("x:1").build());
    assertEquals("x:1", view.addresses().get("n2"));
    view.advance(at(5));
    assertEquals("x:1", view.addresses().get("n2"));
    Node noted = Clusters.node(2).toBuilder().setAddress("x:2").build();
    view.advance(at(6).toBuilder().setNodes(1, noted).build());
    assertEquals("x:2", view.addresses().get("n2"));
  }

  @Test
  void aStateWithoutANewerEpochIsIgnored() {
    view.advance(at(5));
    view.advance(at(4));
    view.advance(at(5).toBuilder().clearNodes().build());
    assertEquals(5, view.get().epoch());
    assertEquals(3, view.get().nodes().size());
  }

  @Test
  void aListenerReceivesTheCurrentAndLaterStatesInOrder() {
    List<Long> received = new ArrayList<>();
    view.advance(at(2));
    view.listen(state -> received.add(state.epoch()));
    view.advance(at(3));
    view.advance(at(3));
    view.advance(at(7));
    assertEquals(List.of(2L, 3L, 7L), received);
  }

  @Test
  void aListenerIsNotCalledBeforeTheClusterForms() {
    List<Long> received = new ArrayList<>();
    view.listen(state -> received.add(state.epoch()));
    assertEquals(List.of(), received);
    view.advance(at(1));
    assertEquals(List.of(1L), received);
  }

  @Test
  void aWaitForAnEpochEndsAtThatEpochOrALaterOne() {
    view.advance(at(2));
    assertTrue(view.reached(2).toCompletableFuture().isDone());
    var third = view.reached(3).toCompletableFuture();
    var fifth = view.reached(5).toCompletableFuture();
    view.advance(at(4));
    assertEquals(4, third.join().epoch());
    assertFalse(fifth.isDone());
    view.advance(at(9));
    assertEquals(9, fifth.join().epoch());
  }

  @Test
  void manyEpochsInOneStreamDoNotExhaustTheStack() {
    List<Long> received = new ArrayList<>();
    view.listen(state -> received.add(state.epoch()));
    var last = view.reached(20_000).toCompletableFuture();
    // Indexing the slices of every state would only take time.
    var state = FORMED.toBuilder().clearSlices();
    LongStream.rangeClosed(1, 20_000).forEach(epoch -> view.advance(state.setEpoch(epoch).build()));
    assertEquals(20_000, received.size());
    assertTrue(last.isDone());
  }

  private static ClusterMetadata at(long epoch) {
    return FORMED.toBuilder().setEpoch(epoch).build();
  }
}
