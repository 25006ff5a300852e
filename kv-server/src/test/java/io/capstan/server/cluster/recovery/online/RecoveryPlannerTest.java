package io.capstan.server.cluster.recovery.online;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Bootstrap;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.log.v1.OwnershipRecord.Phase;
import io.capstan.log.v1.ReportVoters;
import io.capstan.log.v1.ShardRecoveryPlan;
import io.capstan.peer.v1.SurvivingReplica;
import io.capstan.peer.v1.SurvivingReplica.Position;
import io.capstan.peer.v1.SurvivorReport;
import io.capstan.protocol.Feature;
import io.capstan.ring.SliceRanges;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.FakePeers;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.server.metadata.RecoveryTransition;
import io.capstan.server.metadata.SingleNodeRecovery;
import io.capstan.server.metadata.SliceHolders;
import io.capstan.server.testing.FormedClusters;
import io.capstan.v1.Node;
import io.capstan.v1.RecoverShardsRequest;
import io.capstan.v1.Recovery;
import io.capstan.v1.Shard;
import io.capstan.v1.Slice;
import io.capstan.v1.SliceRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Plans for five nodes, of which n4 and n5 are lost. Shard 0 is on n1 to n3, and shard 1 on n3 to
 * n5.
 */
class RecoveryPlannerTest {
  private static final Set<String> LOST = Set.of("n4", "n5");
  private static final SliceRange LOWER = SliceRanges.between(0, 128);
  private static final SliceRange UPPER = SliceRanges.between(128, 256);

  private final ClusterMetadata.Builder metadata = formed();
  private final List<SurvivingReplica.Builder> replicas = new ArrayList<>();
  private final SurvivingReplica.Builder intact = open(0, "n1", "n1", "n2", "n3").setLeads(true);

  @Test
  void onlyAShardWithoutAMajorityRestartsAndEverythingMovesToTheSurvivors() {
    sealed(1, "n3", at(1, 7));
    ClusterState after = plan(false);

    var restart = after.metadata().getRecoveryPlan().getRestartsList();
    assertEquals(List.of(1), restart.stream().map(each -> each.getShard().getId()).toList());
    assertEquals(List.of("n3"), after.shard(1).getReplicasList());
    assertTrue(after.hasMoved(after.shard(1).getLineage()));
    assertEquals(Set.of("n1", "n2", "n3"), Set.copyOf(after.shard(1).getPlannedReplicasList()));
    assertEquals(List.of("n4", "n5"), after.lostMembers());
    for (Slice slice : after.metadata().getSlicesList()) {
      assertTrue(Survey.isMajority(slice.getReplicasList(), survey().nodes()));
      assertEquals(
          survey().nodes(),
          Set.copyOf(
              slice.getPlannedReplicasCount() > 0
                  ? slice.getPlannedReplicasList()
                  : slice.getReplicasList()));
    }
  }

  @Test
  void aPlanCommitsOnceAndRejectsTheReportsOfLostLeaders() {
    sealed(1, "n3", at(1, 7));
    ClusterMetadata planned = plan(false).metadata();
    MetadataCommand command = RecoveryTransition.command(planned);
    var report = ReportVoters.newBuilder().setLineage(lineage(1)).setTerm(900).addVoters("n4");

    assertEquals(planned, MetadataTransition.apply(metadata.build(), command).getMetadata());
    assertTrue(MetadataTransition.apply(planned, command).hasError());
    assertTrue(
        MetadataTransition.apply(
                planned, MetadataCommand.newBuilder().setReportVoters(report).build())
            .hasError());
  }

  @Test
  void aLostMemberCannotRejoinBeforeItIsRemoved() {
    sealed(1, "n3", at(1, 7));
    ClusterState planned = plan(false);
    var rejoin = MetadataCommand.newBuilder();
    rejoin
        .getRejoinNodeBuilder()
        .setOptedIn(true)
        .setNode(planned.node("n5").orElseThrow().toBuilder().setIncarnation("new"));

    assertTrue(
        MetadataTransition.apply(planned.metadata(), rejoin.build())
            .getError()
            .getMessage()
            .contains("declared lost"));
  }

  @Test
  void aPlanIsNotRebasedOverAMigrationOrAnotherPlan() {
    var planner = new RecoveryPlanner(new ClusterState(metadata.build()), survey(), LOST, false);

    assertEquals(planner, planner.rebasedOn(plan(false)));
    assertEquals(
        planner, planner.rebasedOn(new ClusterState(metadata.setLastMigration(1).build())));
  }

  @Test
  void theLatestLogWinsUnlessItLacksAnEntryThatASurvivorApplied() {
    var longer = sealed(1, "n2", at(1, 3)).addTermEnds(at(2, 9));
    sealed(1, "n3", at(1, 3)).addTermEnds(at(2, 4)).addTermEnds(at(3, 6));
    assertEquals("n3", survey().host(lineage(1)));

    longer.setApplied(at(2, 4));
    assertEquals("n3", survey().host(lineage(1)));
    longer.setApplied(at(2, 5));
    assertEquals("n2", survey().host(lineage(1)));
  }

  @Test
  void aLearnerWithALongerLogIsChosenOverAVoter() {
    metadata.getShardsBuilder(1).addAllNextReplicas(List.of("n1", "n4", "n5"));
    sealed(1, "n3", at(1, 7));
    sealed(1, "n1", at(1, 9));

    Shard after = plan(false).shard(1);
    assertEquals(List.of("n1"), after.getReplicasList());
    assertEquals(0, after.getNextReplicasCount());
  }

  @Test
  void theVotersInTheLogDecideWhetherThereIsAMajority() {
    var moved = open(1, "n3", "n2", "n3", "n4");
    assertEquals(Survey.Health.ELECTING, survey().health(metadata.getShards(1)));

    moved.setLeads(true).addAllPreviousVoters(List.of("n2.disk", "n3.disk", "n4.disk", "n5.disk"));
    assertEquals(Survey.Health.BROKEN, survey().health(metadata.getShards(1)));
    moved.clearPreviousVoters().setVoters(0, "n2.replaced");
    assertEquals(Survey.Health.BROKEN, survey().health(metadata.getShards(1)));
  }

  @Test
  void aShardWithoutAReplicaIsNamedAndSkipsTheIndexesOfEarlierRecoveries() {
    metadata.addRecoveries(Recovery.getDefaultInstance());
    ShardRecoveryPlan plan = plan(false).metadata().getRecoveryPlan();

    assertEquals(List.of(1), plan.getReport().getSummary().getLostShardsList());
    assertEquals(2L << 40, plan.getRestarts(0).getIndex());
  }

  @Test
  void aFrozenSourceIsSealedAndKeepsTheSlicesThatItsTargetNeverActivated() {
    splitting(0, 1);
    intact.getRecordBuilder().setOwnership(owner(LOWER, Phase.PHASE_FROZEN));
    sealed(1, "n3", at(1, 7))
        .getRecordBuilder()
        .setOwnership(owner(SliceRanges.NONE, Phase.PHASE_RECEIVING));
    ClusterState after = plan(false);

    assertEquals(List.of(SliceRanges.ALL), slices(after));
    assertEquals(List.of(), after.migrations());
    assertEquals(2, after.metadata().getRecoveryPlan().getSealedCount());
  }

  @Test
  void aWithdrawnSourceKeepsServing() {
    splitting(0, 1);
    intact
        .getRecordBuilder()
        .setOwnership(owner(SliceRanges.ALL, Phase.PHASE_IDLE).setAttempt(Long.MAX_VALUE));
    ClusterState after = plan(false);

    assertEquals(List.of(SliceRanges.ALL), slices(after));
    assertEquals(0, after.metadata().getRecoveryPlan().getRestartsCount());
  }

  @Test
  void anActiveTargetOutranksASourceThatMissedTheMerge() {
    metadata
        .setInitialShards(1)
        .setNextShard(2)
        .setLastMigration(1)
        .addMigrationsBuilder()
        .setId(1)
        .setSource(1)
        .setSlices(UPPER);
    intact.getRecordBuilder().setOwnership(owner(SliceRanges.ALL, Phase.PHASE_IDLE).setAcquired(1));
    sealed(1, "n3", at(1, 7)).getRecordBuilder().getOwnershipBuilder().setServed(UPPER);
    ClusterState after = plan(false);

    assertEquals(List.of(SliceRanges.ALL), slices(after));
    assertEquals(List.of(lineage(1)), after.metadata().getRecoveryPlan().getSealedList());
  }

  @Test
  void aMigrationBetweenIntactShardsContinues() {
    metadata
        .setInitialShards(2)
        .setNextShard(3)
        .setLastMigration(1)
        .addMigrationsBuilder()
        .setId(1)
        .setTarget(2)
        .setSlices(SliceRanges.between(64, 128));
    metadata.addShardsBuilder().setId(2).setLineage(lineage(2)).addAllReplicas(survey().nodes());
    open(2, "n2", "n1", "n2", "n3").setLeads(true);
    sealed(1, "n3", at(1, 7));
    ClusterState after = plan(false);

    assertEquals(metadata.getMigrationsList(), after.migrations());
    assertEquals(List.of(LOWER, UPPER, SliceRanges.NONE), slices(after));
  }

  @Test
  void lostMetadataAdoptsTheMigrationsAndDropsThatShardsHaveSeen() {
    intact
        .getRecordBuilder()
        .addDroppedKeyspaces(1)
        .setOwnership(owner(SliceRanges.between(0, 200), Phase.PHASE_IDLE).setAcquired(1));
    sealed(1, "n3", at(1, 7));
    ClusterState after = plan(true);

    assertEquals(
        List.of(SliceRanges.between(0, 200), SliceRanges.between(200, 256)), slices(after));
    assertFalse(after.hasKeyspace("strong"));
    assertTrue(
        after.epoch() > SingleNodeRecovery.GAP && after.wasCreated(1000) && after.isRetired(2));
    assertEquals(1, after.metadataGroup().getReplicasCount());
  }

  @Test
  void aSliceMoveToALostNodeIsCanceledAndAnIncompleteReplicaIsNotRead() {
    metadata.clearSlices();
    metadata
        .addSlicesBuilder()
        .addAllReplicas(List.of("n1", "n2", "n4"))
        .addAllNextReplicas(List.of("n1", "n5", "n4"));
    metadata
        .addSlicesBuilder()
        .addAllReplicas(List.of("n1", "n4", "n5"))
        .addAllNextReplicas(List.of("n1", "n2", "n5"));
    metadata.addSlicesBuilder().addReplicas("n4").addNextReplicas("n3");
    Recovery.Builder summary = Recovery.newBuilder();
    RecoveredPlacement.shrinkSlices(metadata, survey().nodes(), summary);

    assertEquals(
        "[[n1, n2, n4], [n1], [n3]]",
        metadata.getSlicesList().stream()
            .map(slice -> new SliceHolders(slice).all())
            .toList()
            .toString());
    assertEquals(List.of(1, 1), List.of(summary.getMinoritySlices(), summary.getLostSlices()));
  }

  @Test
  void aRecoveryNeedsAFinishedUpgrade() {
    var view = new MembershipView();
    view.advance(metadata.setFormat(9).build());
    var peers = new FakePeers();
    var environment =
        new RecoveryEnvironment(
            view,
            peers::recover,
            new MetadataGroup(view, peers, Duration.ZERO, Timers.system()),
            (shard, command, deadline) -> new CompletableFuture<>(),
            Ticker.system(),
            Clocks.system());
    var request = RecoverShardsRequest.newBuilder().addAllLost(LOST).build();

    assertEquals(
        Failure.VERSION_UNSUPPORTED,
        assertThrows(
                CapstanException.class,
                () -> new RecoveryRequests(environment, Runnable::run).recover(request))
            .failure());
  }

  private ClusterState plan(boolean metadataLost) {
    var planner =
        new RecoveryPlanner(new ClusterState(metadata.build()), survey(), LOST, metadataLost);
    return new ClusterState(
        planner.plan(planner.withPartner(planner.broken()), new Verdicts(List.of(), Map.of()), 1));
  }

  private Survey survey() {
    SortedMap<String, SurvivorReport> reports = new TreeMap<>();
    for (String node : List.of("n1", "n2", "n3")) {
      var report = SurvivorReport.newBuilder().setPeerId(node + ".disk");
      replicas.stream()
          .filter(replica -> replica.getNode().equals(node))
          .forEach(report::addReplicas);
      reports.put(node, report.build());
    }
    return new Survey(reports);
  }

  private void splitting(int source, int target) {
    metadata.getShardsBuilder(source).setFirstSlice(0).setSlices(256);
    metadata.getShardsBuilder(target).setFirstSlice(0).setSlices(0);
    metadata
        .setInitialShards(1)
        .setNextShard(2)
        .setLastMigration(1)
        .addMigrationsBuilder()
        .setId(1)
        .setSource(source)
        .setTarget(target)
        .setSlices(UPPER);
  }

  private static OwnershipRecord.Builder owner(SliceRange served, Phase phase) {
    return OwnershipRecord.newBuilder()
        .setMigration(1)
        .setAttempt(1)
        .setMigrating(UPPER)
        .setServed(served)
        .setPhase(phase);
  }

  private static List<SliceRange> slices(ClusterState state) {
    return state.shards().stream().map(SliceRanges::of).toList();
  }

  private SurvivingReplica.Builder open(int shard, String node, String... voters) {
    return sealed(shard, node, at(1, 5))
        .setSealed(false)
        .addAllVoters(Stream.of(voters).map(voter -> voter + ".disk").toList());
  }

  private SurvivingReplica.Builder sealed(int shard, String node, Position applied) {
    var replica =
        SurvivingReplica.newBuilder()
            .setShard(shard)
            .setLineage(lineage(shard))
            .setNode(node)
            .setSealed(true)
            .setApplied(applied);
    replicas.add(replica);
    return replica;
  }

  private static Position at(long term, long index) {
    return Position.newBuilder().setTerm(term).setIndex(index).build();
  }

  private static long lineage(int shard) {
    return MetadataTransition.shardLineage("demo", shard);
  }

  private static ClusterMetadata.Builder formed() {
    var bootstrap =
        Bootstrap.newBuilder()
            .setClusterId("demo")
            .setStrongShards(2)
            .setReplication(3)
            .setFormat(Feature.LATEST_FORMAT);
    for (int i = 1; i <= 5; i++) {
      bootstrap.addNodes(
          Node.newBuilder().setId("n" + i).setIncarnation("disk").setZone("z").setWeight(100));
    }
    ClusterMetadata.Builder state = FormedClusters.of(bootstrap.build()).toBuilder();
    state.getShardsBuilder(0).clearReplicas().addAllReplicas(List.of("n1", "n2", "n3"));
    state.getShardsBuilder(1).clearReplicas().addAllReplicas(List.of("n3", "n4", "n5"));
    return state;
  }
}
