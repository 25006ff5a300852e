package io.capstan.server.metadata;

import static io.capstan.error.Failure.EPOCH_STALE;
import static io.capstan.error.Failure.INVALID_ARGUMENT;
import static io.capstan.error.Failure.KEYSPACE_EXISTS;
import static io.capstan.error.Failure.LIMIT_EXCEEDED;
import static io.capstan.error.Failure.UNAVAILABLE;
import static io.capstan.server.metadata.ConvertingCluster.EVENTUAL;
import static io.capstan.server.metadata.ConvertingCluster.STRONG;
import static io.capstan.server.metadata.ConvertingCluster.TAGGED;
import static io.capstan.server.metadata.ConvertingCluster.alter;
import static io.capstan.server.metadata.ConvertingCluster.cancel;
import static io.capstan.server.metadata.ConvertingCluster.command;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.protocol.Conversions;
import io.capstan.protocol.FeedOptions;
import io.capstan.ring.KeyspaceIncarnations;
import io.capstan.v1.Conversion;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.KeyspaceOrigin;
import io.capstan.v1.Mode;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConversionTransitionTest {
  private static final List<String> NAMES = List.of("strong", "eventual");

  private final ConvertingCluster cluster = new ConvertingCluster();

  @Test
  void aSwapGivesTheTargetTheNameLimitsFenceAndGrants() {
    cluster.grantRead("shop", "strong");
    cluster.apply(alter("strong", it -> it.setMaxBytes(9).setMaxValueBytes(5).setReadOnly(true)));
    cluster.state =
        cluster.state.toBuilder()
            .setKeyspaces(0, cluster.keyspace("strong").toBuilder().setOverLimit(true))
            .build();
    Keyspace source =
        cluster.apply(cluster.begin("strong", EVENTUAL.toBuilder().setHashTags(true).build(), ""));
    Keyspace hidden = cluster.target();
    assertEquals(KeyspaceOptions.getDefaultInstance(), hidden.getOptions());
    assertTrue(KeyspaceIncarnations.hasEventualTags(hidden.getIncarnation()));

    cluster.apply(cluster.pause());

    Keyspace after = cluster.keyspace("strong");
    assertEquals(NAMES, cluster.names());
    assertEquals(hidden.getIncarnation(), after.getIncarnation());
    assertEquals(source.getOptions(), after.getOptions());
    assertEquals(cluster.state.getEpoch(), after.getFenceEpoch());
    assertEquals(source.getConversion().getId(), after.getOrigin().getId());
    assertTrue(after.getOverLimit());
    assertFalse(after.hasConversion() || after.hasFeed());
    assertEquals(List.of(source.getIncarnation()), cluster.state.getDroppedList());
    assertEquals(List.of("strong"), cluster.grants("shop"));
    assertEquals(0, cluster.state.getConversionsCount());
    cluster.assertRefused(
        INVALID_ARGUMENT, "too late", cancel("strong", after.getOrigin().getId()));
  }

  @Test
  void aUsersFeedRestartsAndIndexesStayButTheConversionsOwnFeedEnds() {
    cluster.apply(
        command(
            it -> it.getCreateIndexBuilder().setKeyspace("strong").setName("i").addFields("/a")));
    assertTrue(FeedOptions.isOn(cluster.apply(cluster.begin("strong", TAGGED, ""))));
    assertFalse(FeedOptions.isOn(cluster.view().visibleKeyspaces().get(0)));
    assertEquals(1, cluster.target().getIndexes().getIndexesCount());
    assertFalse(FeedOptions.isOn(cluster.apply(cluster.pause())));

    cluster.apply(alter("strong", it -> it.setFeedRetentionMillis(5000).setFeedPrevious(true)));
    Keyspace after = cluster.convert("strong", STRONG);

    assertEquals(5000, after.getFeed().getRetentionMillis());
    assertTrue(after.getFeed().getPrevious());
    assertEquals(cluster.state.getEpoch() - 1, after.getFeed().getId(), "the epoch of the pause");
    assertEquals(1, after.getIndexes().getIndexesCount());
  }

  @Test
  void aClaimEndsThePauseAndRefusesTheEarlierRun() {
    MetadataCommand begin = cluster.begin("strong", EVENTUAL, "");
    cluster.apply(begin);
    cluster.assertNoEffect(begin);
    MetadataCommand late = cluster.pause();
    MetadataCommand fail = cluster.step(it -> it.setFail("late"));

    Keyspace reopened = cluster.apply(cluster.step(it -> it.setClaim(true)));

    assertFalse(Conversions.isPaused(reopened));
    assertEquals(cluster.state.getEpoch(), reopened.getFenceEpoch());
    cluster.assertRefused(EPOCH_STALE, "later run", late);
    cluster.assertRefused(EPOCH_STALE, "later run", fail);
    MetadataCommand earlierPause =
        cluster.step(it -> it.setSwap(late.getChangeConversion().getSwap()));
    cluster.assertRefused(EPOCH_STALE, "pause", earlierPause);
    cluster.apply(cluster.step(it -> it.setPause(true)));
    cluster.assertRefused(EPOCH_STALE, "pause", earlierPause);
  }

  @Test
  void aSwapIsRefusedIfTheMembersOrSlicesHaveChangedDuringItsPause() {
    cluster.apply(cluster.begin("eventual", STRONG, ""));
    MetadataCommand swap = cluster.pause();
    cluster.apply(Clusters.add(Clusters.node(4)));
    cluster.assertRefused(UNAVAILABLE, "members", swap);

    swap = cluster.pause();
    ClusterMetadata.Builder moved = cluster.state.toBuilder();
    moved.getSlicesBuilder(7).setChangedEpoch(moved.setEpoch(moved.getEpoch() + 1).getEpoch());
    cluster.state = moved.build();
    cluster.assertRefused(UNAVAILABLE, "slices", swap);

    assertEquals(Mode.MODE_STRONG, cluster.apply(cluster.pause()).getMode());
  }

  @Test
  void aRestartReplacesTheTargetAndItsCheckpoint() {
    cluster.apply(cluster.begin("strong", TAGGED, ""));
    int first = cluster.record().getTarget();
    cluster.apply(cluster.step(it -> it.getSaveBuilder().setRows(5)));
    assertEquals(5, cluster.record().getCheckpoint().getRows());

    cluster.apply(cluster.step(it -> it.setRestart(true)));

    assertNotEquals(first, cluster.target().getIncarnation());
    assertEquals(List.of(first), cluster.state.getDroppedList());
    assertFalse(cluster.record().hasCheckpoint());
    assertEquals(1, cluster.record().getRestarts());
  }

  @Test
  void aFailureReopensTheKeyspaceAndStaysUntilItIsCanceled() {
    cluster.apply(cluster.begin("strong", EVENTUAL, ""));
    long id = cluster.record().getId();
    MetadataCommand swap = cluster.pause();

    Keyspace failed = cluster.apply(cluster.step(it -> it.setFail("key 'secret'")));

    assertEquals(Conversion.State.STATE_FAILED, failed.getConversion().getState());
    assertEquals(cluster.state.getEpoch(), failed.getFenceEpoch());
    assertFalse(FeedOptions.isOn(failed));
    assertEquals(NAMES, cluster.names());
    assertEquals(failed, cluster.view().visibleKeyspaces(name -> true).get(0));
    assertFalse(cluster.view().visibleKeyspaces().toString().contains("secret"));
    cluster.assertRefused(EPOCH_STALE, "ended", swap);
    assertFalse(cluster.apply(cancel("strong", id)).hasConversion());
    cluster.apply(cluster.begin("strong", EVENTUAL, ""));
    cluster.assertNoEffect(cancel("strong", id));
  }

  @Test
  void anAbandonedConversionIsRememberedUntilAnotherFinishes() {
    cluster.apply(cluster.begin("strong", STRONG, "copy"));
    assertFalse(cluster.apply(cancel("strong", cluster.record().getId())).getConversionAbandoned());
    cluster.apply(cluster.begin("strong", EVENTUAL, ""));
    assertTrue(cluster.apply(cancel("strong", cluster.record().getId())).getConversionAbandoned());
    assertFalse(cluster.convert("strong", TAGGED).getConversionAbandoned());

    cluster.apply(cluster.begin("strong", EVENTUAL, ""));
    cluster.apply(cluster.step(it -> it.setFail("a reason")));
    cluster.apply(cluster.begin("strong", STRONG, "copy"));
    assertFalse(cluster.apply(cluster.pause()).getConversionAbandoned());
    assertTrue(cluster.keyspace("strong").getConversionAbandoned());
  }

  @Test
  void aCopyReservesItsNameAndLeavesTheSourceAsItWas() {
    cluster.grantRead("shop", "strong");
    Keyspace before = cluster.apply(alter("strong", it -> it.setReadOnly(true)));
    cluster.apply(cluster.begin("strong", STRONG, "copy"));
    cluster.assertRefused(KEYSPACE_EXISTS, "copied to 'copy'", Clusters.create("copy"));
    cluster.assertRefused(KEYSPACE_EXISTS, "--cancel", cluster.rename("eventual", "copy"));
    cluster.assertRefused(KEYSPACE_EXISTS, "--cancel", cluster.begin("eventual", STRONG, "copy"));

    Keyspace copy = cluster.apply(cluster.pause());

    assertEquals(cluster.keyspace("copy"), copy);
    assertEquals("strong", copy.getOrigin().getCopyOf());
    assertEquals(0, copy.getOrigin().getReplacedCount() + copy.getOrigin().getPredecessorsCount());
    assertFalse(copy.getOptions().getReadOnly());
    Keyspace source = cluster.keyspace("strong");
    assertFalse(FeedOptions.isOn(source));
    assertEquals(
        before.toBuilder().setFenceEpoch(cluster.state.getEpoch()).build(),
        source.toBuilder().clearFeed().build());
    assertEquals(List.of("strong"), cluster.grants("shop"));
    cluster.assertRefused(INVALID_ARGUMENT, "too late", cancel("strong", copy.getOrigin().getId()));
  }

  @Test
  void anOriginCarriesWhatRetriesNeedThroughLaterConversions() {
    int first = cluster.keyspace("strong").getIncarnation();
    int second =
        cluster.convert("strong", TAGGED.toBuilder().setTagParts(2).build()).getIncarnation();
    int third =
        cluster.convert("strong", TAGGED.toBuilder().setEventual(true).build()).getIncarnation();
    KeyspaceOrigin origin = cluster.convert("strong", TAGGED).getOrigin();

    assertEquals(List.of(first, second, third), origin.getReplacedList());
    assertEquals(
        List.of(first, second),
        origin.getPredecessorsList().stream().map(each -> each.getIncarnation()).toList());
    assertTrue(origin.getPredecessors(1).getHashTags());
    assertEquals(cluster.nowMillis - 1, origin.getStampFloorMillis());
    assertEquals(2, origin.getTagParts());

    cluster.nowMillis += KeyspaceOrigins.PREDECESSOR_LIFETIME.toMillis();
    KeyspaceOrigin later = cluster.convert("strong", STRONG).getOrigin();
    assertEquals(1, later.getPredecessorsCount());
    assertEquals(origin.getStampFloorMillis(), later.getStampFloorMillis());
    assertEquals(2, later.getTagParts());
  }

  @Test
  void anOriginIsBoundedAndNeverForgetsAPredecessorEarly() {
    for (int i = 0; i < KeyspaceOrigins.PREDECESSORS_MAX; i++) {
      cluster.convert("strong", i % 2 == 0 ? TAGGED : STRONG);
    }
    assertEquals(
        KeyspaceOrigins.REPLACED_MAX, cluster.keyspace("strong").getOrigin().getReplacedCount());
    cluster.assertRefused(LIMIT_EXCEEDED, "later", cluster.begin("strong", TAGGED, ""));
  }

  @Test
  void aRecoveryFailsTheConversionAndSupersedesItsFence() {
    cluster.apply(cluster.begin("strong", EVENTUAL, ""));
    cluster.pause();
    ClusterState paused = cluster.view();

    cluster.apply(RecoveryTransition.command(MetadataTransition.nextEpoch(cluster.state).build()));
    assertFailedByRecovery();
    cluster.state =
        SingleNodeRecovery.state(paused, SingleNodeRecovery.losses(paused, "n1", 0), "d9");
    assertFailedByRecovery();
    assertEquals(cluster.state.getEpoch(), cluster.keyspace("eventual").getFenceEpoch());
  }

  private void assertFailedByRecovery() {
    Keyspace source = cluster.keyspace("strong");
    assertTrue(source.getConversion().getFailure().contains("recovered"));
    assertEquals(cluster.state.getEpoch(), source.getFenceEpoch());
    assertEquals(NAMES, cluster.names());
    assertEquals(0, cluster.state.getConversionsCount());
  }

  @Test
  void aRecoveryRepeatsASwapWhoseSourceAShardHasDropped() {
    cluster.apply(cluster.begin("strong", EVENTUAL, ""));
    int target = cluster.record().getTarget();
    var dropped = AppliedRecord.newBuilder().addDroppedKeyspaces(cluster.record().getSource());
    assertEquals(cluster.state, recovered(dropped));
    cluster.pause();
    assertEquals(cluster.state, recovered(AppliedRecord.newBuilder()));

    cluster.state = recovered(dropped);

    assertEquals(target, cluster.keyspace("strong").getIncarnation());
  }

  @Test
  void aRepeatedSwapKeepsVersionsRisingAndRetriesRecognized() {
    cluster.apply(cluster.begin("strong", EVENTUAL, ""));
    cluster.pause();
    cluster.nowMillis += KeyspaceOrigins.PREDECESSOR_LIFETIME.toMillis();
    var shard = AppliedRecord.newBuilder().setIndex(7).setVersionOffset(1L << 50);
    cluster.state = recovered(shard.addDroppedKeyspaces(cluster.record().getSource()));

    KeyspaceOrigin origin = cluster.keyspace("strong").getOrigin();
    assertTrue(origin.getLatestVersionIndex() >= 7 + (1L << 50), origin::toString);
    assertTrue(origin.getPredecessors(0).getUntilMillis() > cluster.nowMillis, origin::toString);
    assertEquals(cluster.nowMillis, origin.getTimeMillis());

    cluster.apply(cluster.begin("strong", STRONG, ""));
    cluster.pause();
    cluster.state = recovered(shard.addDroppedKeyspaces(cluster.record().getSource()));
    assertEquals(cluster.nowMillis, cluster.keyspace("strong").getOrigin().getStampFloorMillis());
  }

  private ClusterMetadata recovered(AppliedRecord.Builder shard) {
    return ConversionTransition.withMissedSwaps(
        cluster.state, List.of(shard.build()), cluster.nowMillis);
  }
}
