package io.capstan.server.cluster.placement;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.v1.Migration;
import io.capstan.v1.Shard;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeaderPreferenceTest {
  private static final List<String> NODES = List.of("ap1", "us1", "eu1", "eu2");
  private static final Shard SHARD = Shard.newBuilder().setSlices(1).addAllReplicas(NODES).build();

  private final ClusterMetadata metadata = metadata();
  private final LeaderRanks ranks = new LeaderRanks(new ClusterState(metadata));
  private final LeaderHolds holds = new LeaderHolds();
  private long now;

  @Test
  void unknownAndRepeatedRegionsAreRefused() {
    assertEquals(
        "no node is in region 'ue'; choose from ap, eu, us", set("ue").getError().getMessage());
    assertEquals(metadata, set("us", "us").getMetadata());
    assertEquals(metadata, set("").getMetadata());
  }

  @Test
  void onlyAChangedPreferenceStartsAnEpoch() {
    assertEquals(metadata, set("eu", "us").getMetadata());
    assertEquals(1, set("us", "eu").getMetadata().getEpoch());
    assertEquals(List.of(), set().getMetadata().getLeaderRegionsList());
  }

  @Test
  void successorsAreOrderedByPreference() {
    assertEquals(List.of("eu1", "eu2", "us1"), ranks.betterThan("ap1", SHARD));
    assertEquals(List.of(), ranks.betterThan("eu2", SHARD));
  }

  @Test
  void aLeavingReplicaIsNoSuccessor() {
    Shard draining = SHARD.toBuilder().addAllPlannedReplicas(List.of("ap1", "us1", "eu2")).build();
    assertEquals(List.of("eu2"), ranks.betterThan("us1", draining));
  }

  @Test
  void aMigratingShardKeepsItsLeader() {
    var migrating =
        new ClusterState(
            metadata.toBuilder().addMigrations(Migration.getDefaultInstance()).build());
    assertEquals(List.of(), new LeaderRanks(migrating).betterThan("ap1", SHARD));
  }

  @Test
  void onlyTheFailedNodeIsHeld() {
    leaders("eu1", "", "ap1");
    assertEquals(0, secondsHeld("us1"));
    assertEquals(0, secondsHeld("eu2"));
    leaders("us1");
    assertEquals(10, secondsHeld("eu1"));
  }

  @Test
  void theHoldDoublesWhileARegionFlapsAndThenStartsOver() {
    for (int expected : List.of(10, 20, 40, 80, 160, 300, 300)) {
      String node = expected == 20 ? "eu2" : "eu1";
      leaders(node, "us1");
      assertEquals(expected, secondsHeld(node));
    }
    now += SECONDS.toNanos(3600);
    leaders("eu1", "us1");
    assertEquals(10, secondsHeld("eu1"));
  }

  @Test
  void anInterruptionRestartsTheHold() {
    leaders("eu1", "us1");
    holds.responded("eu1", now);
    holds.unreachable("eu1");
    now += SECONDS.toNanos(60);
    assertFalse(holds.allows("eu1", ranks, now));
    assertEquals(10, secondsHeld("eu1"));
  }

  private void leaders(String... inIteration) {
    List.of(inIteration).forEach(leader -> holds.observe(leader, ranks, now));
  }

  private int secondsHeld(String node) {
    int seconds = 0;
    for (; seconds < 1000 && !holds.allows(node, ranks, now); seconds++) {
      holds.responded(node, now);
      now += SECONDS.toNanos(1);
    }
    return seconds;
  }

  private MetadataResult set(String... regions) {
    var command = MetadataCommand.newBuilder();
    command.getSetLeaderRegionsBuilder().addAllRegions(List.of(regions));
    return MetadataTransition.apply(metadata, command.build());
  }

  private static ClusterMetadata metadata() {
    var metadata = ClusterMetadata.newBuilder().setClusterId("demo").addShards(SHARD);
    NODES.forEach(id -> metadata.addNodesBuilder().setId(id).setRegion(id.substring(0, 2)));
    return metadata.addLeaderRegions("eu").addLeaderRegions("us").build();
  }
}
