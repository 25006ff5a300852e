package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.AdvanceSlices;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.Duty;
import io.capstan.v1.Slice;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SliceTransitionTest {
  private static final Set<String> OLD = Set.of("n1", "n2", "n3");
  private static final Set<String> NEW = Set.of("n2", "n3", "n4");

  private ClusterMetadata state =
      MetadataTransition.apply(Clusters.formed(), Clusters.add(Clusters.node(4))).getMetadata();

  @Test
  void aSliceMovesInThreeSteps() {
    plan(Duty.DUTY_LEAVES, Duty.DUTY_HOLDS);
    assertEquals(List.of(OLD), written());

    advance();
    assertEquals(List.of(OLD, NEW), written());
    assertEquals(OLD, Set.copyOf(holders().read()));
    assertTrue(holders().awaitRowsAt("n4"));

    advance();
    assertEquals(List.of(NEW, OLD), written());
    assertEquals(NEW, Set.copyOf(holders().read()));
    assertFalse(holders().awaitRowsAt("n4"));

    advance();
    assertEquals(List.of(NEW), written());
    assertFalse(holders().include("n1"));
    assertEquals(0, slice().getPlannedReplicasCount());

    ClusterMetadata moved = state;
    advance();
    assertEquals(moved, state, "nothing is left to do");
  }

  @Test
  void aDuplicateStepHasNoEffect() {
    plan(Duty.DUTY_LEAVES, Duty.DUTY_HOLDS);
    MetadataCommand first = command();
    apply(first);
    ClusterMetadata after = state;
    apply(first);
    assertEquals(after, state);
  }

  @Test
  void aRequestWithAStalePlacementEpochIsRefused() {
    plan(Duty.DUTY_LEAVES, Duty.DUTY_HOLDS);
    long before = state.getEpoch();
    new ClusterState(state).checkSlice(0, 0);
    advance();
    assertThrows(CapstanException.class, () -> new ClusterState(state).checkSlice(0, before));
    new ClusterState(state).checkSlice(0, state.getEpoch());
  }

  @Test
  void aMoveCanBeCanceledBeforeReadsSwitch() {
    plan(Duty.DUTY_LEAVES, Duty.DUTY_HOLDS);
    advance();
    plan(Duty.DUTY_HOLDS, Duty.DUTY_LEAVES);
    advance();
    assertEquals(List.of(OLD), written());
    assertEquals(0, slice().getPlannedReplicasCount());
  }

  @Test
  void aStaleCancellationDoesNotAdvanceAReplannedMove() {
    plan(Duty.DUTY_LEAVES, Duty.DUTY_HOLDS);
    advance();
    plan(Duty.DUTY_HOLDS, Duty.DUTY_LEAVES);
    assertTrue(holders().needNoRows());
    MetadataCommand late = command(true);
    plan(Duty.DUTY_LEAVES, Duty.DUTY_HOLDS);
    apply(late);
    assertTrue(holders().awaitRowsAt("n4"));
    advance();
    assertFalse(holders().awaitRowsAt("n4"));
  }

  private void plan(Duty first, Duty fourth) {
    MovePlan plan =
        MovePlan.of(new ClusterState(state), List.of(change("n1", first), change("n4", fourth)));
    apply(plan.command());
  }

  private static Change change(String node, Duty duty) {
    return Change.newBuilder().setId(node).setDuty(duty).build();
  }

  private void advance() {
    apply(command());
  }

  private MetadataCommand command() {
    return command(false);
  }

  private MetadataCommand command(boolean needsNoRows) {
    var at =
        AdvanceSlices.At.newBuilder()
            .setChangedEpoch(slice().getChangedEpoch())
            .setNeedsNoRows(needsNoRows);
    return MetadataCommand.newBuilder()
        .setAdvanceSlices(AdvanceSlices.newBuilder().addSlices(at))
        .build();
  }

  private void apply(MetadataCommand command) {
    state = MetadataTransition.apply(state, command).getMetadata();
  }

  private Slice slice() {
    return state.getSlices(0);
  }

  private SliceHolders holders() {
    return new ClusterState(state).holdersOfSlice(0);
  }

  private List<Set<String>> written() {
    return holders().written().stream().map(Set::copyOf).toList();
  }
}
