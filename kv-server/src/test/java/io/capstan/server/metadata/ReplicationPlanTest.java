package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.AdvanceSlices;
import io.capstan.log.v1.Bootstrap;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.RejoinNode;
import io.capstan.log.v1.ReportVoters;
import io.capstan.log.v1.ShardChange;
import io.capstan.protocol.Feature;
import io.capstan.ring.PreferenceList;
import io.capstan.ring.Resharding;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Duty;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Changes of the replication factor, on six nodes in three zones. */
class ReplicationPlanTest {
  private ClusterState state = formed(3);

  @Test
  void anIncreaseCanBeUndoneWithoutANodeThatKeepsItsDuty() {
    state = formed(1);
    plan(3);

    MovePlan back = MovePlan.ofReplication(state, 1, node -> !node.equals("n6"));

    assertEquals(List.of("n6"), back.nodes().stream().map(node -> node.getId()).toList());
    assertEquals(Duty.DUTY_HOLDS, back.nodes().get(0).getDuty());
  }

  @Test
  void noPlanMovesTheOnlyReplicaOfASliceToAnUnreachableNode() {
    state = formed(1);
    MovePlan same = MovePlan.of(state, List.of());
    String down = state.shard(0).getReplicasList().contains("n6") ? "n5" : "n6";
    MovePlan plan =
        new MovePlan(
            state,
            List.of(),
            1,
            List.of(),
            same.shards(),
            same.metadata(),
            Collections.nCopies(24, new PreferenceList(List.of(down))));

    var refusal =
        assertThrows(
            CapstanException.class, () -> plan.requireMajorities(node -> !node.equals(down)));

    assertTrue(refusal.error().getMessage().startsWith("slice "), refusal::toString);
  }

  @Test
  void aChangeThatInterruptsAnotherReachesItsReplicationFactor() {
    for (int from : List.of(1, 3, 5)) {
      ClusterState start = formed(from);
      for (int via = 1; via <= 6; via++) {
        state = start;
        plan(via);
        do {
          ClusterState interrupted = state;
          for (int to : List.of(1, 3, 5)) {
            assertReaches(to);
            state = interrupted;
          }
        } while (advance(false));
      }
    }
  }

  private void assertReaches(int factor) {
    int least = Math.min(factor, holders().read().size());
    plan(factor);
    for (int step = 0; advance(false); step++) {
      assertTrue(step < 30, () -> "no end: " + holders());
      assertTrue(holders().read().size() >= least, holders()::toString);
    }
    assertEquals(factor, state.metadata().getReplication());
    assertEquals(factor, holders().all().size());
    assertEquals(0, holders().placed().getPlannedReplicasCount());
  }

  @Test
  void readsSwitchToFewerReplicasOnlyAfterConsolidation() {
    plan(1);
    advance(true);

    assertFalse(holders().needNoRows());
    assertFalse(advance(true));
    assertEquals(
        holders().placed().getNextReplicasList(),
        holders().all().stream().filter(holders()::mayConsolidateAt).toList());
    advance(false);
    assertEquals(1, holders().read().size());
  }

  @Test
  void aReductionKeepsEveryZoneAndAvoidsAnUnreachableNode() {
    state = formed(5);
    MovePlan plan = MovePlan.ofReplication(state, 3, node -> !node.equals("n2"));

    plan.slices()
        .forEach(list -> {
          assertEquals(3, list.nodes().size());
          assertFalse(list.nodes().contains("n2"));
          assertEquals(
              3,
              list.nodes().stream()
                  .map(id -> state.node(id).orElseThrow().getZone())
                  .distinct()
                  .count());
        });
  }

  @Test
  void impossibleFactorsAreRefusedWithTheReason() {
    assertRefused("1 to 7", 0, node -> true);
    assertRefused("1 to 7", -1, node -> true);
    assertRefused("add nodes first", 7, node -> true);
    assertRefused("[n2] cannot be reached", 5, node -> !node.equals("n2"));
    apply(
        MetadataCommand.newBuilder()
            .setAlterKeyspace(
                AlterKeyspaceRequest.newBuilder().setName("eventual").setMinWrite(2)));
    assertRefused("kv keyspace alter eventual --min-write 1", 1, node -> true);
    state = new ClusterState(Clusters.formed());
    assertRefused("upgrade --finish", 1, node -> true);
  }

  @Test
  void shardsThatAwaitSlicesAreBalancedAndEmptyOnesAreNoLoad() {
    var split = ShardChange.Plan.newBuilder().setEpoch(state.epoch());
    split.addAllMigrations(Resharding.to(6, state.layout(), 1).migrations());
    split.addAllShards(Collections.nCopies(5, state.shard(0)));
    apply(MetadataCommand.newBuilder().setChangeShards(ShardChange.newBuilder().setPlan(split)));
    ClusterMetadata.Builder withEmpty = state.metadata().toBuilder();
    for (int id = 10; id < 16; id++) {
      withEmpty
          .addShardsBuilder()
          .setId(id)
          .setLineage(id)
          .addAllReplicas(
              state.nodes().stream()
                  .map(Node::getId)
                  .filter(node -> !state.shard(0).getReplicasList().contains(node))
                  .toList());
    }

    List<String> replicas =
        MovePlan.of(new ClusterState(withEmpty.build()), List.of()).shards().stream()
            .limit(6)
            .flatMap(list -> list.nodes().stream())
            .toList();

    state.nodes().forEach(node -> assertEquals(3, Collections.frequency(replicas, node.getId())));
  }

  @Test
  void rejoinsDoNotChangeTheVotersWithWhichAShardStarts() {
    state = formed(5);
    Shard shard = state.shard(0);
    List<String> founders = founders();
    rejoin(shard.getReplicas(0));
    rejoin(shard.getReplicas(1));

    assertEquals(3, state.shard(0).getReplicasCount());
    assertEquals(founders, founders());
    assertFalse(state.hasMoved(shard.getLineage()));

    plan(3);
    assertTrue(state.shard(0).getPlannedReplicasCount() > 0, "the lost voters must be removed");
    apply(
        MetadataCommand.newBuilder()
            .setReportVoters(
                ReportVoters.newBuilder()
                    .setLineage(shard.getLineage())
                    .setTerm(1)
                    .setNumber(1)
                    .addAllVoters(shard.getReplicasList())
                    .addAllPeers(founders)));
    assertTrue(state.hasMoved(shard.getLineage()));
  }

  private List<String> founders() {
    return FoundingVoters.of(state, state.shard(0)).stream().map(ClusterState::peerId).toList();
  }

  private void rejoin(String id) {
    Node.Builder wiped = state.node(id).orElseThrow().toBuilder().setIncarnation("new");
    apply(
        MetadataCommand.newBuilder()
            .setRejoinNode(RejoinNode.newBuilder().setNode(wiped).setOptedIn(true)));
  }

  private void assertRefused(String reason, int factor, Predicate<String> reachable) {
    String message =
        assertThrows(CapstanException.class, () -> MovePlan.ofReplication(state, factor, reachable))
            .error()
            .getMessage();
    assertTrue(message.contains(reason), message);
  }

  /** Returns a cluster with only a few slices, which keeps planning cheap. */
  private static ClusterState formed(int replication) {
    MetadataCommand.Builder command = Clusters.bootstrap().toBuilder();
    Bootstrap.Builder bootstrap =
        command
            .getBootstrapBuilder()
            .clearNodes()
            .setStrongShards(1)
            .setReplication(replication)
            .setFormat(Feature.CLUSTER_FORMAT.format());
    IntStream.rangeClosed(1, 6)
        .forEach(i ->
            bootstrap.addNodes(
                Clusters.node(i).toBuilder().setZone("z" + i % 3).setDuty(Duty.DUTY_HOLDS)));
    ClusterMetadata all =
        MetadataTransition.apply(ClusterMetadata.getDefaultInstance(), command.build())
            .getMetadata();
    return new ClusterState(
        all.toBuilder().clearSlices().addAllSlices(all.getSlicesList().subList(0, 24)).build());
  }

  private void plan(int factor) {
    apply(MovePlan.ofReplication(state, factor, node -> true).command().toBuilder());
  }

  /** Advances slice 0, and returns true if it changed. */
  private boolean advance(boolean needsNoRows) {
    long before = state.epoch();
    var at =
        AdvanceSlices.At.newBuilder()
            .setChangedEpoch(holders().placed().getChangedEpoch())
            .setNeedsNoRows(needsNoRows);
    apply(MetadataCommand.newBuilder().setAdvanceSlices(AdvanceSlices.newBuilder().addSlices(at)));
    return state.epoch() != before;
  }

  private SliceHolders holders() {
    return state.holdersOfSlice(0);
  }

  private void apply(MetadataCommand.Builder command) {
    MetadataResult result = MetadataTransition.apply(state.metadata(), command.build());
    assertFalse(result.hasError(), result.getError()::toString);
    state = new ClusterState(result.getMetadata());
  }
}
