package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.ReportVoters;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.Duty;
import io.capstan.v1.RemoveNodeRequest;
import io.capstan.v1.Shard;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GroupTransitionTest {
  private static final Change N1_LEAVES = change("n1", Duty.DUTY_LEAVES);
  private static final Change N4_HOLDS = change("n4", Duty.DUTY_HOLDS);

  private ClusterMetadata state = Clusters.formed();
  private long term = 1;

  @BeforeEach
  void aFourthNodeJoins() {
    state = MetadataTransition.apply(state, Clusters.add(Clusters.node(4))).getMetadata();
  }

  @Test
  void aJoinedNodeGetsReplicasOnlyOnceItsDutyIsHolds() {
    ClusterState before = new ClusterState(state);
    assertFalse(before.holdsShare(before.node("n4").orElseThrow()));
    assertEquals(List.of(), MovePlan.of(before, List.of()).moves());

    plan(N4_HOLDS);
    assertTrue(state.getShardsList().stream().anyMatch(GroupTransitionTest::isPlannedForTheFourth));
  }

  private static boolean isPlannedForTheFourth(Shard shard) {
    return shard.getPlannedReplicasList().contains("n4");
  }

  @Test
  void oneVoterReportStartsAMoveAndTheNextFinishesIt() {
    plan(N1_LEAVES, N4_HOLDS);
    Shard planned = shard();
    assertEquals(Set.of("n2", "n3", "n4"), Set.copyOf(planned.getPlannedReplicasList()));
    assertEquals(0, planned.getNextReplicasCount());

    report(List.of("n1", "n2", "n3"));
    assertEquals(planned.getPlannedReplicasList(), shard().getNextReplicasList());
    assertTrue(ClusterState.participates(shard(), "n1"));
    assertTrue(ClusterState.participates(shard(), "n4"));

    report(List.of("n4", "n3", "n2"));
    assertEquals(planned.getPlannedReplicasList(), shard().getReplicasList());
    assertEquals(0, shard().getNextReplicasCount() + shard().getPlannedReplicasCount());
    assertFalse(ClusterState.participates(shard(), "n1"));
  }

  @Test
  void aStaleVoterReportIsRefused() {
    plan(N1_LEAVES, N4_HOLDS);
    report(List.of("n1", "n2", "n3"));
    report(List.of("n2", "n3", "n4"));
    Shard moved = shard();

    term--;
    MetadataResult late = apply(reported(List.of("n1", "n2", "n3")));
    assertEquals(Failure.NOT_LEADER.proto(), late.getError().getCode());
    assertEquals(moved, shard());
  }

  @Test
  void aNewPlanTakesEffectAtTheNextVoterReport() {
    plan(N1_LEAVES, N4_HOLDS);
    report(List.of("n1", "n2", "n3"));
    plan(change("n1", Duty.DUTY_HOLDS), change("n4", Duty.DUTY_LEAVES));
    assertTrue(shard().getNextReplicasList().contains("n4"), "its leader may be adding it");

    report(List.of("n1", "n2", "n3"));
    assertEquals(Set.of("n1", "n2", "n3"), Set.copyOf(shard().getReplicasList()));
    assertFalse(ClusterState.participates(shard(), "n4"));
  }

  @Test
  void aPlanForAStaleEpochIsRefused() {
    MovePlan old = MovePlan.of(new ClusterState(state), List.of(N4_HOLDS));
    state = MetadataTransition.apply(state, Clusters.create("a")).getMetadata();
    ClusterMetadata before = state;
    assertEquals(Failure.EPOCH_STALE.proto(), apply(old.command()).getError().getCode());
    assertEquals(before, state);
  }

  @Test
  void drainingBelowTheReplicationFactorIsRefused() {
    CapstanException refusal =
        assertThrows(
            CapstanException.class, () -> MovePlan.of(new ClusterState(state), List.of(N1_LEAVES)));
    assertEquals(Failure.INVALID_ARGUMENT, refusal.failure());
    assertTrue(refusal.error().getMessage().contains("add a node first"), refusal::toString);
  }

  @Test
  void aPlanThatLeavesAGroupWithoutAMajorityIsRefused() {
    MovePlan plan = MovePlan.of(new ClusterState(state), List.of(N1_LEAVES, N4_HOLDS));
    plan.requireMajorities(Set.of("n2", "n3")::contains);
    assertThrows(
        CapstanException.class, () -> plan.requireMajorities(Set.of("n1", "n4")::contains));
  }

  @Test
  void onlyANodeWithoutReplicasCanBeRemoved() {
    assertEquals(Failure.INVALID_ARGUMENT.proto(), apply(removal("n1")).getError().getCode());
    assertFalse(apply(removal("n4")).hasError());
    assertEquals(Clusters.three(), state.getNodesList());
    assertTrue(apply(removal("n5")).getError().getMessage().contains("no node 'n5'"));
  }

  private static MetadataCommand removal(String node) {
    return MetadataCommand.newBuilder()
        .setRemoveNode(RemoveNodeRequest.newBuilder().setId(node))
        .build();
  }

  private static Change change(String node, Duty duty) {
    return Change.newBuilder().setId(node).setDuty(duty).build();
  }

  private Shard shard() {
    return state.getShards(0);
  }

  private void plan(Change... changes) {
    MetadataResult done = apply(MovePlan.of(new ClusterState(state), List.of(changes)).command());
    assertFalse(done.hasError(), done::toString);
  }

  private void report(List<String> voters) {
    assertFalse(apply(reported(voters)).hasError());
  }

  private MetadataCommand reported(List<String> voters) {
    return MetadataCommand.newBuilder()
        .setReportVoters(
            ReportVoters.newBuilder()
                .setLineage(shard().getLineage())
                .setTerm(term++)
                .addAllVoters(voters))
        .build();
  }

  private MetadataResult apply(MetadataCommand command) {
    MetadataResult result = MetadataTransition.apply(state, command);
    state = result.getMetadata();
    return result;
  }
}
