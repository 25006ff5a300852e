package io.capstan.stopping;

import static io.capstan.stopping.StopVerdict.Answer.NO;
import static io.capstan.stopping.StopVerdict.Answer.UNAVOIDABLE;
import static io.capstan.stopping.StopVerdict.Answer.UNKNOWN;
import static io.capstan.stopping.StopVerdict.Answer.YES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.stopping.StopVerdict.Answer;
import io.capstan.stopping.StopVerdict.Risk;
import io.capstan.util.JsonWriter;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class StopSurveyTest {
  private static final String SHARD = "shard 0";
  private static final String EVENTUAL = "EVENTUAL majority";

  private final SurveyedCluster three = SurveyedCluster.of(3);
  private final SurveyedCluster five = SurveyedCluster.of(5);

  @Test
  void aHealthyClusterCanLoseAnyMinority() {
    List.of("n1", "n2", "n3").forEach(node -> assertVerdict(three.check(node), YES));
    assertVerdict(three.check("n2", "n2"), YES);
    assertVerdict(five.check("n1", "n5"), YES);
    assertVerdict(five.check("n1", "n2", "n5"), UNAVOIDABLE, "metadata", SHARD, EVENTUAL);
  }

  @Test
  void whileOneOfThreeIsDownOnlyThatOneCanStop() {
    three.nodes.remove("n3");
    assertEquals(
        List.of(
            "metadata, shard 0, EVENTUAL majority: needs 2 of n1, n2, n3, and would keep 1;"
                + " n3 does not respond"),
        three.check("n2").reasons());
    assertEquals(NO, three.check("n1").answer());
    assertVerdict(three.check("n3"), YES);
  }

  @Test
  void anUnhealthyNodeCountsForNoQuorum() {
    String[] all = {"metadata", SHARD, EVENTUAL};
    assertBlocks(c -> c.node("n3").setDiskStalled(true), "n3 has a stalled disk", all);
    assertBlocks(c -> c.node("n3").setWritesRefusedForDisk(true), "n3 has a full disk", all);
    assertBlocks(c -> c.node("n3").setReady(false), "n3 is not ready", all);
    assertBlocks(c -> c.node("n3").setIncarnation("empty"), "n3 does not respond", all);
    assertBlocks(c -> c.node("n3").setNodeId("n9"), "n3 does not respond", all);
  }

  @Test
  void aReadyNodeWhoseReplicaCannotVoteDoesNotCount() {
    assertBlocks(c -> c.shardOn("n3").setAppliedIndex(99), "n3 is behind", SHARD);
    assertBlocks(c -> c.shardOn("n1").setAppliedIndex(99), "n1 is behind", SHARD);
    assertBlocks(c -> c.shardOn("n3").setCopiedBytes(0), "receiving a snapshot", SHARD);
    assertBlocks(c -> c.shardOn("n3").setFailure("corrupt"), "no running replica", SHARD);
    assertBlocks(c -> c.node("n3").clearMetadata(), "no running replica", "metadata");
    assertBlocks(c -> c.shardOn("n3").setLeader(""), "not in contact", SHARD);
    assertBlocks(c -> c.shardOn("n3").setTerm(1), "not in contact", SHARD);
    assertBlocks(c -> c.shardOn("n1").addSilentVoters("n3.disk"), "not in contact", SHARD);
  }

  @Test
  void aFollowerThatTrailsByLessThanThePauseCounts() {
    three.shardOn("n3").setAppliedIndex(90);
    three.duringThePause =
        () -> {
          List.of("n1", "n2")
              .forEach(id -> three.shardOn(id).setCommittedIndex(200).setAppliedIndex(200));
          three.shardOn("n3").setAppliedIndex(190);
        };
    assertVerdict(three.check("n2"), YES);
  }

  @Test
  void theOnlyLinkBetweenTwoNodesCannotStop() {
    three.node("n2").addUnreachable("n3");
    assertVerdict(three.check("n1"), NO, "metadata", SHARD, EVENTUAL);
    assertVerdict(three.check("n2"), YES);
  }

  @Test
  void aCutThatRelease4ReportsByRegionIsNoticed() {
    var regions = new SurveyedCluster("eu", "us", "ap");
    regions.view.clearKeyspaces();
    assertVerdict(regions.check("n2"), YES);
    regions.node("n1").addRegionLinksBuilder().setRegion("ap").setReachable(false);
    assertVerdict(regions.check("n2"), NO, "metadata", SHARD);
  }

  @Test
  void aLocalMajorityCountsOnlyItsOwnRegion() {
    var regions = new SurveyedCluster("eu", "eu", "eu", "us", "us", "us", "ap");
    regions.nodes.remove("n6");
    assertVerdict(regions.check("n2"), YES);
    assertVerdict(regions.check("n5"), NO, "local majority in us");
    assertVerdict(regions.check("n7"), UNAVOIDABLE, "local majority in ap");
  }

  @Test
  void anOutageIsUnavoidableOnlyIfWaitingCannotHelp() {
    assertVerdict(SurveyedCluster.of(1).check("n1"), UNAVOIDABLE, "metadata", SHARD, EVENTUAL);
    SurveyedCluster two = SurveyedCluster.of(2);
    assertEquals(UNAVOIDABLE, two.check("n1").answer());
    two.shardOn("n2").setAppliedIndex(1);
    assertEquals(NO, two.check("n1").answer());

    three.placeShard("n1", "n2");
    assertVerdict(three.check("n2"), UNAVOIDABLE, SHARD);
    three.view.getShardsBuilder(0).addAllPlannedReplicas(List.of("n1", "n2", "n3"));
    assertVerdict(three.check("n2"), NO, SHARD);
  }

  @Test
  void theLeadersVotersCountRatherThanThoseOfTheMetadata() {
    five.placeShard("n1", "n2", "n3");
    assertVerdict(five.check("n2"), YES);
    five.shardOn("n1").addVoters("n4.lost");
    assertVerdict(five.check("n2"), NO, SHARD);
  }

  @Test
  void bothSetsOfAJointConfigurationNeedAMajority() {
    five.placeShard("n1", "n2", "n3");
    five.nodes.remove("n4");
    assertVerdict(five.check("n2"), YES);
    five.shardOn("n1").addAllPreviousVoters(List.of("n1.disk", "n2.disk", "n4.disk"));
    assertVerdict(five.check("n2"), NO, SHARD);
  }

  @Test
  void aGroupThatIsShrinkingIsAlsoJudgedByItsNextVoters() {
    five.view.getShardsBuilder(0).addAllNextReplicas(List.of("n1", "n2", "n3"));
    assertVerdict(five.check("n4", "n5"), YES);
    assertVerdict(five.check("n2", "n3"), NO, SHARD);
  }

  @Test
  void aMovingSliceNeedsAMajorityOfBothSets() {
    var slice = five.view.getSliceReplicasBuilder(0).clearReplicas();
    slice.addAllReplicas(List.of("n1", "n2", "n3"));
    five.nodes.remove("n4");
    assertVerdict(five.check("n2"), YES);
    slice.addAllNextReplicas(List.of("n1", "n2", "n4"));
    assertVerdict(five.check("n2"), NO, EVENTUAL);
  }

  @Test
  void theTargetOfASplitCountsBeforeItServes() {
    three.view.addCurrentShards(three.view.getShards(0).toBuilder().setSlices(256));
    three.view.addCurrentShards(three.view.getShards(0).toBuilder().setId(4));
    assertVerdict(three.check("n2"), UNKNOWN, "shard 4");
  }

  @Test
  void whatCannotBeObservedIsUnknown() {
    three.nodes.remove("n1");
    assertVerdict(three.check("n1"), UNKNOWN, "metadata", SHARD);
    assertEquals(NO, three.check("n2").answer());

    five.node("n5").setEpoch(8);
    assertVerdict(five.check("n2"), UNKNOWN, "metadata");
    five.duringThePause = () -> five.view.setEpoch(8);
    assertVerdict(five.check("n2"), YES);
  }

  @Test
  void aLeaderOfAnEarlierReleaseIsJudgedByTheMetadataUnlessItsGroupMoves() {
    three.shardOn("n1").clearVoters();
    assertVerdict(three.check("n2"), YES);
    three.view.getShardsBuilder(0).addAllNextReplicas(List.of("n1", "n2"));
    assertVerdict(three.check("n2"), UNKNOWN, SHARD);
  }

  @Test
  void release1KeepsItsMetadataOnAnOddNumberOfNodes() {
    SurveyedCluster four = SurveyedCluster.of(4);
    four.view.clearMetadataGroup().clearKeyspaces();
    four.placeShard("n1");
    four.node("n1").getMetadataBuilder().clearVoters();
    four.nodes.remove("n3");
    assertVerdict(four.check("n4"), YES);
    assertVerdict(four.check("n2"), NO, "metadata");
  }

  @Test
  void anIdThatNoMemberHasIsRefused() {
    var failure = assertThrows(CompletionException.class, () -> three.check("n1", "N2"));
    assertEquals(Failure.INVALID_ARGUMENT, CapstanException.from(failure).failure());
  }

  @Test
  void theJsonNamesEachQuorum() {
    three.placeShard("n1");
    assertEquals(
        "{'answer':'unavoidable','nodes':['n1'],'quorums':[{'quorum':'shard 0',"
            + "'answer':'unavoidable','because':'needs 1 of n1, and would keep 0'}]}",
        JsonWriter.text(three.check("n1")::write).replace('"', '\''));
  }

  /** Asserts that a fault in a cluster of three keeps n2 from stopping. */
  private static void assertBlocks(
      Consumer<SurveyedCluster> fault, String reason, String... quorums) {
    SurveyedCluster cluster = SurveyedCluster.of(3);
    fault.accept(cluster);
    StopVerdict verdict = cluster.check("n2");
    assertVerdict(verdict, NO, quorums);
    assertTrue(verdict.reasons().get(0).contains(reason), verdict::toString);
  }

  private static void assertVerdict(StopVerdict verdict, Answer answer, String... quorums) {
    assertEquals(answer, verdict.answer(), verdict::toString);
    assertEquals(List.of(quorums), verdict.risks().stream().map(Risk::quorum).toList());
  }
}
