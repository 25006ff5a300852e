package io.capstan.server.metadata;

import static io.capstan.error.Failure.EPOCH_STALE;
import static io.capstan.error.Failure.INVALID_ARGUMENT;
import static io.capstan.error.Failure.KEYSPACE_GONE;
import static io.capstan.error.Failure.KEYSPACE_UNKNOWN;
import static io.capstan.error.Failure.OPERATION_UNSUPPORTED;
import static io.capstan.server.metadata.ConvertingCluster.EVENTUAL;
import static io.capstan.server.metadata.ConvertingCluster.STRONG;
import static io.capstan.server.metadata.ConvertingCluster.TAGGED;
import static io.capstan.server.metadata.ConvertingCluster.alter;
import static io.capstan.server.metadata.ConvertingCluster.command;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.v1.Keyspace;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeyspaceHoldsTest {
  private final ConvertingCluster cluster = new ConvertingCluster();

  @Test
  void changesOfASourceAreRefusedWithTheWayToCancel() {
    int other = cluster.apply(Clusters.create("other")).getIncarnation();
    int source = cluster.apply(cluster.begin("strong", EVENTUAL, "")).getIncarnation();
    long epoch = cluster.state.getEpoch();
    for (MetadataCommand change :
        List.of(
            alter("strong", it -> it.setMaxRate(1)),
            alter("strong", it -> it.setFeedRetentionMillis(86_400_000)),
            cluster.begin("strong", TAGGED, ""),
            cluster.rename("strong", "renamed"),
            command(it ->
                it.getCreateIndexBuilder().setKeyspace("strong").setName("i").addFields("/a")),
            command(it ->
                it.getChangeShardsBuilder().getPlanBuilder().setEpoch(epoch).addPin("strong")))) {
      cluster.assertRefused(OPERATION_UNSUPPORTED, "kv keyspace convert strong --cancel", change);
    }
    for (MetadataCommand change :
        List.of(
            command(it ->
                it.getChangeLoadBuilder()
                    .setKeyspaceIncarnation(source)
                    .getBeginBuilder()
                    .setId(epoch + 1)),
            command(it ->
                it.getChangeShardsBuilder()
                    .getPlanBuilder()
                    .setEpoch(epoch)
                    .addMigrationsBuilder()),
            replace("strong", other),
            replace("other", source))) {
      cluster.assertRefused(INVALID_ARGUMENT, "kv keyspace convert strong --cancel", change);
    }
    cluster.assertNoEffect(alter("strong", it -> it.setMaxRate(0).setFeedRetentionMillis(0)));
  }

  @Test
  void noRequestReachesOrSeesTheTarget() {
    cluster.apply(cluster.begin("eventual", STRONG, ""));
    Keyspace target = cluster.target();
    String name = target.getName();

    assertEquals(2, cluster.view().visibleKeyspaces().size());
    assertThrows(
        CapstanException.class, () -> cluster.view().served(name, target.getIncarnation()));
    cluster.assertRefused(KEYSPACE_UNKNOWN, name, Clusters.drop(name));
    cluster.assertRefused(KEYSPACE_UNKNOWN, name, alter(name, it -> it.setMaxRate(1)));
    cluster.assertRefused(KEYSPACE_GONE, "dropped", replace("mine", target.getIncarnation()));
    assertFalse(MissingKeyspaces.unknown(cluster.state, name + "x").contains("did you mean"));
  }

  @Test
  void aDropOfTheSourceAlsoDropsTheTarget() {
    cluster.apply(cluster.begin("eventual", STRONG, ""));
    int target = cluster.record().getTarget();
    MetadataCommand swap = cluster.pause();

    cluster.apply(Clusters.drop("eventual"));

    assertEquals(List.of("strong"), cluster.names());
    assertEquals(List.of(target), cluster.state.getDroppedList());
    cluster.assertRefused(EPOCH_STALE, "ended", swap);
  }

  @Test
  void tombstonesOfTheSourceAndTheTargetAreKept() {
    cluster.apply(cluster.begin("eventual", TAGGED.toBuilder().setEventual(true).build(), ""));
    List<Integer> both = List.of(cluster.record().getSource(), cluster.record().getTarget());

    cluster.apply(
        command(it ->
            it.getPurgeDeletedBuilder().addAllKeyspaceIncarnations(both).setThroughMillis(9)));

    for (int keyspace : both) {
      assertEquals(0, cluster.view().purgedMillis(keyspace, 0));
      assertEquals(9, cluster.view().abandonedMillis(keyspace));
    }
  }

  @Test
  void aConversionWaitsForAReplacementOrAMigration() {
    cluster.apply(replace("strong", cluster.apply(Clusters.create("new")).getIncarnation()));
    cluster.assertRefused(INVALID_ARGUMENT, "just replaced", cluster.begin("strong", TAGGED, ""));

    ClusterMetadata.Builder migrating = cluster.state.toBuilder();
    migrating.addMigrationsBuilder().setId(1);
    cluster.state = migrating.build();
    cluster.assertRefused(INVALID_ARGUMENT, "split", cluster.begin("eventual", STRONG, ""));
  }

  private static MetadataCommand replace(String name, int replacement) {
    return command(it ->
        it.getReplaceKeyspacesBuilder()
            .addReplacementsBuilder()
            .setName(name)
            .setReplacement(replacement));
  }
}
