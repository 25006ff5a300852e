package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Feature;
import io.capstan.protocol.FeedOptions;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.FeedSettings;
import io.capstan.v1.Retention;
import java.util.List;
import org.junit.jupiter.api.Test;

class FeedTransitionTest {
  private ClusterMetadata state = Clusters.formed();

  @Test
  void onlyTurningAFeedOnChangesItsId() {
    FeedSettings on = apply(retain("strong", 1000));
    assertEquals(1L << 30, on.getMaxBytes());
    assertEquals(on, apply(retain("strong", 1000)));
    apply(limit(4096));
    FeedSettings longer = apply(retain("strong", 2000));
    assertEquals(
        on.toBuilder()
            .setRetentionMillis(2000)
            .setMaxBytes(4096)
            .setVersion(state.getEpoch())
            .build(),
        longer);

    assertTrue(apply(retain("strong", 0)).getVersion() > longer.getVersion());
    assertRestarted(longer, apply(retain("strong", 1000)));
  }

  @Test
  void invalidSettingsAreRefusedByName() {
    MetadataCommand.Builder history = Clusters.create("log").toBuilder();
    history
        .getCreateKeyspaceBuilder()
        .setHistory(Retention.getDefaultInstance())
        .setFeedRetentionMillis(1000);
    assertRefused("'log' has history", history.build());
    assertRefused("'eventual' is EVENTUAL", retain("eventual", 1000));
    assertRefused("999ms", retain("strong", 999));
    assertRefused("3650 days", retain("strong", -1));
    assertRefused("is off", limit(4096));
    apply(retain("strong", 1000));
    assertRefused("1KiB", limit(1023));
    assertRefused("1KiB", limit(-1));
  }

  @Test
  void settingsThatAnEarlierReleaseLoggedAreIgnored() {
    MetadataCommand.Builder create = Clusters.create("orders").toBuilder();
    create.getCreateKeyspaceBuilder().setPinned(true).setFeedRetentionMillis(1000);
    for (MetadataCommand command : List.of(create.build(), retain("strong", 1000))) {
      assertEquals(Feature.CHANGE_FEEDS, MetadataFormats.clusterWide(command));
      assertEquals(10, MetadataFormats.of(command));
      assertFalse(
          MetadataTransition.apply(state, MetadataFormats.asOf((byte) 9, command))
              .getKeyspace()
              .hasFeed());
    }
  }

  @Test
  void theEndOfALoadRestartsTheFeedOnce() {
    FeedSettings before = apply(retain("strong", 1000));
    long id = state.getEpoch() + 1;
    var load = MetadataCommand.newBuilder();
    load.getChangeLoadBuilder().setKeyspaceIncarnation(1).getBeginBuilder().setId(id);
    apply(load.build());
    load.getChangeLoadBuilder().setEnd(id);

    FeedSettings after = apply(load.build());

    assertRestarted(before, after);
    assertEquals(after, apply(load.build()));
  }

  @Test
  void aRecoveryOutranksSettingsThatItsSurvivorMissed() {
    var survivor = new ClusterState(state);
    FeedSettings missed = apply(retain("strong", 1000));

    state = SingleNodeRecovery.state(survivor, SingleNodeRecovery.losses(survivor, "n1", 0), "new");

    assertRestarted(missed, state.getKeyspaces(0).getFeed());
    assertFalse(FeedOptions.isOn(state.getKeyspaces(0)));
  }

  @Test
  void anOnlineRecoveryKeepsBookmarksUnlessItSealsAShard() {
    FeedSettings before = apply(retain("strong", 1000));
    assertEquals(
        before, apply(RecoveryTransition.command(MetadataTransition.nextEpoch(state).build())));

    ClusterMetadata.Builder planned = MetadataTransition.nextEpoch(state);
    planned.getRecoveryPlanBuilder().addSealed(1);
    assertRestarted(before, apply(RecoveryTransition.command(planned.build())));
  }

  private static MetadataCommand retain(String name, long millis) {
    return MetadataCommand.newBuilder()
        .setAlterKeyspace(
            AlterKeyspaceRequest.newBuilder().setName(name).setFeedRetentionMillis(millis))
        .build();
  }

  private static MetadataCommand limit(long bytes) {
    return MetadataCommand.newBuilder()
        .setAlterKeyspace(
            AlterKeyspaceRequest.newBuilder().setName("strong").setFeedMaxBytes(bytes))
        .build();
  }

  private FeedSettings apply(MetadataCommand command) {
    MetadataResult result = MetadataTransition.apply(state, command);
    assertEquals("", result.getError().getMessage());
    state = result.getMetadata();
    return state.getKeyspaces(0).getFeed();
  }

  private void assertRefused(String reason, MetadataCommand command) {
    MetadataResult result = MetadataTransition.apply(state, command);
    assertTrue(result.getError().getMessage().contains(reason), result.getError()::toString);
    assertEquals(state, result.getMetadata());
  }

  private static void assertRestarted(FeedSettings before, FeedSettings after) {
    assertTrue(
        after.getId() > before.getId() && after.getVersion() > before.getVersion(),
        after::toString);
  }
}
