package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.protocol.Feature;
import io.capstan.v1.Duty;
import io.capstan.v1.Mode;
import io.capstan.v1.Node;
import io.capstan.v1.Quorum;
import io.capstan.v1.Recovery;
import io.capstan.v1.Region;
import io.capstan.v1.Slice;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RegionPlanTest {
  private static final String TWO = "eu eu eu us us us";
  private static final String THREE = TWO + " ap ap ap";

  @Test
  void foundersWithRegionsGetCountsAndSpreadVoters() {
    var cluster = new RegionalCluster("eu eu eu eu us us us ap ap");

    assertEquals("ap=2 eu=3 us=3", cluster.regions());
    assertEquals("ap=2 eu=3 us=3", cluster.slices());
    assertEquals("ap=1 eu=1 us=1", cluster.shards());
    assertEquals("ap=1 eu=2 us=2", cluster.metadata());
    assertEquals("ap=1 eu=1 us=1", new RegionalCluster("eu eu eu us ap").metadata());
  }

  @Test
  void regionsAreIgnoredUntilEveryHolderHasOne() {
    ClusterState partly = new RegionalCluster("eu eu us - -").state;
    ClusterState plain = new RegionalCluster("- - - - -").state;

    assertEquals(
        plain.metadata().toBuilder().clearNodes().build(),
        partly.metadata().toBuilder().clearNodes().build());
  }

  @ParameterizedTest
  @CsvSource({
    "eu eu eu us us us, us, true, eu=1 us=2, eu=2 us=3",
    "eu eu eu us us, us, true, eu=1 us=2, eu=1 us=2",
    "eu us ap sa, sa, true, eu=1 sa=1 us=1, eu=1 sa=1 us=1",
    "eu us ap eu us ap, ap, false, ap=1 eu=1 us=1, ap=2 eu=2 us=1"
  })
  void votersFollowThePreferenceAndStayWhenItIsCleared(
      String nodes, String preferred, boolean misplaced, String shards, String metadata) {
    var cluster = new RegionalCluster(nodes);
    cluster.edit(state -> state.addLeaderRegions(preferred));
    assertEquals(misplaced, Topology.hasMisplacedVoters(cluster.state));

    cluster.start(MovePlan.ofVoters(cluster.state));
    cluster.finish();
    cluster.edit(ClusterMetadata.Builder::clearLeaderRegions);

    assertEquals(List.of(shards, metadata), List.of(cluster.shards(), cluster.metadata()));
    assertEquals(List.of(), MovePlan.ofVoters(cluster.state).moves());
  }

  @Test
  void theFactorChangesOnlyVoters() {
    var cluster = new RegionalCluster(TWO);

    cluster.start(MovePlan.ofReplication(cluster.state, 4, node -> true));

    assertFalse(cluster.state.slicesAreMoving());
    cluster.finish();
    assertEquals("eu=3 us=1", cluster.shards());
  }

  @Test
  void theFirstCountsFillUntilNoSliceMoves() {
    var cluster = new RegionalCluster("- - -").withSpares("us us us");
    assertRefused("kv admin node region n1", () -> cluster.count(Map.of("eu", 3)));
    Stream.of("n1", "n2", "n3").forEach(node -> cluster.label(node, "eu"));
    cluster.assign(Duty.DUTY_HOLDS, "n4", "n5", "n6");
    assertRefused("as eu=0", () -> cluster.count(Map.of("us", 3)));

    cluster.count(Map.of("eu", 3, "us", 3));

    while (cluster.state.slicesAreMoving()) {
      assertEquals("eu=3? us=3?", cluster.regions());
      cluster.advance(IntStream.range(0, 12));
    }
    assertEquals("eu=3 us=3", cluster.regions());
  }

  @Test
  void aRegionIsGainedAndThenRetiredWhileItIsDown() {
    var cluster = new RegionalCluster(TWO).withSpares("ap ap ap");
    assertRefused("kv admin node add n7 n8 n9", () -> cluster.count(Map.of("ap", 3)));
    cluster.assign(Duty.DUTY_HOLDS, "n7", "n8", "n9");
    cluster.count(Map.of("ap", 3));
    assertEquals("ap=3? eu=3 us=3", cluster.regions());
    cluster.finish();
    assertEquals("ap=3 eu=3 us=3", cluster.regions());
    assertEquals("ap=1 eu=1 us=1", cluster.shards());

    cluster.down.addAll(List.of("n7", "n8", "n9"));
    assertRefused(
        "kv admin replication ap=0", () -> cluster.assign(Duty.DUTY_LEAVES, "n7", "n8", "n9"));
    cluster.count(Map.of("ap", 0));
    assertEquals("ap=0 eu=3 us=3", cluster.regions());
    cluster.assign(Duty.DUTY_LEAVES, "n7", "n8", "n9");
    cluster.finish();

    assertEquals("eu=3 us=3", cluster.regions());
    assertEquals("eu=2 us=1", cluster.shards());
    assertFalse(cluster.down.stream().anyMatch(cluster.state::holdsAnything));
  }

  @Test
  void interruptedChangesNeverSwapAcrossRegionsOrOpenAnEmptyRegion() {
    for (int seed = 0; seed < 8; seed++) {
      var random = new Random(seed);
      var cluster = new RegionalCluster(THREE + " eu us");
      for (int step = 0; step < 60; step++) {
        if (random.nextInt(6) == 0) {
          cluster.count(
              Map.of(
                  "eu", 1 + random.nextInt(3), "us", random.nextInt(4), "ap", random.nextInt(4)));
          cluster.assign(random.nextBoolean() ? Duty.DUTY_LEAVES : Duty.DUTY_HOLDS, "n1", "n4");
        }
        cluster.advance(IntStream.range(0, 12).filter(slice -> random.nextInt(5) > 0));
        for (Slice slice : cluster.state.metadata().getSlicesList()) {
          assertSafe(cluster, slice, "seed " + seed);
        }
      }
      cluster.finish();
      assertEquals(cluster.regions(), cluster.slices(), "seed " + seed);
    }
  }

  private static void assertSafe(RegionalCluster cluster, Slice slice, String seed) {
    List<String> old = slice.getReplicasList();
    List<String> next = slice.getNextReplicasList();
    assertTrue(next.stream().filter(node -> !old.contains(node)).count() <= 1, seed);
    if (!old.containsAll(next) && !next.containsAll(old)) {
      assertEquals(cluster.spread(Stream.of(old)), cluster.spread(Stream.of(next)), seed);
    }
    for (Region region : cluster.state.metadata().getRegionsList()) {
      for (List<String> replicas : new SliceHolders(slice).written()) {
        assertTrue(
            region.getFilling()
                || region.getReplicas() == 0
                || !RegionCounts.within(cluster.state, region.getName(), replicas).isEmpty(),
            seed);
      }
    }
  }

  @Test
  void badChangesAreRefusedWithAdvice() {
    var cluster = new RegionalCluster(TWO).withSpares("-");
    Region eu = Region.newBuilder().setName("eu").setReplicas(3).build();

    assertRefused(
        "listed twice", () -> MovePlan.ofRegions(cluster.state, List.of(eu, eu), node -> true));
    assertRefused("the regions are eu, us", () -> cluster.count(Map.of("usa", 3)));
    assertRefused("0 to 7 replicas, not -1", () -> cluster.count(Map.of("us", -1)));
    assertRefused("at least one", () -> cluster.count(Map.of("eu", 0, "us", 0)));
    assertRefused("kv admin replication eu=2", () -> cluster.assign(Duty.DUTY_LEAVES, "n1"));
    assertRefused("kv admin node region n7", () -> cluster.assign(Duty.DUTY_HOLDS, "n7"));
    cluster.count(Map.of("eu", 2));
    cluster.finish();
    cluster.down.addAll(List.of("n4", "n5", "n6"));
    assertRefused("kv admin recover", () -> cluster.count(Map.of("us", 0)));
  }

  @Test
  void aNodeChangesItsRegionOnlyWithoutSlices() {
    var cluster = new RegionalCluster(TWO + " eu");
    Node elsewhere = Clusters.node(7).toBuilder().setRegion("us").build();
    cluster.apply(Clusters.add(elsewhere));
    cluster.apply(MetadataCommand.newBuilder().setMoveNode(elsewhere).build());
    var rejoin = MetadataCommand.newBuilder();
    rejoin
        .getRejoinNodeBuilder()
        .setOptedIn(true)
        .setNode(elsewhere.toBuilder().setIncarnation("new"));
    cluster.apply(rejoin.build());
    assertEquals("eu", cluster.state.regionOf("n7"));

    cluster.assign(Duty.DUTY_LEAVES, "n7");
    assertRefused("drain it", () -> cluster.label("n7", "us"));
    cluster.finish();
    cluster.label("n7", "us");

    assertEquals("us", cluster.state.regionOf("n7"));
  }

  @Test
  void regionsWaitForTheUpgradeButEarlierEntriesStillApply() {
    var cluster = new RegionalCluster("- - -");
    MetadataCommand local = keyspace(Quorum.QUORUM_LOCAL_MAJORITY, 0, false);
    assertRefused("need replica counts", () -> cluster.apply(local));
    cluster.edit(state -> state.setFormat(9));

    assertRefused("upgrade", () -> cluster.label("n1", "eu"));
    assertRefused("upgrade", () -> cluster.count(Map.of("eu", 3)));
    var leaders = MetadataCommand.newBuilder();
    leaders.getSetLeaderRegionsBuilder().addRegions("eu");
    assertEquals(Feature.REGIONS, MetadataFormats.clusterWide(leaders.build()));
    assertEquals(Feature.REGIONS, MetadataFormats.clusterWide(local));
    cluster.apply(local);
  }

  @Test
  void keyspacesAreCheckedAgainstTheCounts() {
    var cluster = new RegionalCluster(THREE);

    assertRefused(
        "registers", () -> cluster.apply(keyspace(Quorum.QUORUM_LOCAL_MAJORITY, 0, true)));
    assertRefused("2 of 9", () -> cluster.apply(keyspace(Quorum.QUORUM_LOCAL_MAJORITY, 3, false)));
    assertRefused("6 of 9", () -> cluster.apply(keyspace(Quorum.QUORUM_EACH_MAJORITY, 7, false)));
    cluster.apply(keyspace(Quorum.QUORUM_MAJORITY, 5, false));
    assertRefused("--min-write 4", () -> cluster.count(Map.of("ap", 0)));
  }

  @Test
  void aPlanNamesTheCriticalLosses() {
    assertEquals(
        List.of(
            "strong [] [eu]",
            "metadata [] [eu]",
            "one [] []",
            "majority [] [eu]",
            "local-majority [n4] []",
            "each-majority [n4] [eu, us]",
            "all [n1, n2, n3, n4] [eu, us]"),
        CriticalLosses.of(MovePlan.ofVoters(new RegionalCluster("eu eu eu us").state)).stream()
            .map(each ->
                each.getService()
                    + " "
                    + each.getCriticalNodesList()
                    + " "
                    + each.getCriticalRegionsList())
            .toList());
  }

  @ParameterizedTest
  @CsvSource({"n4, us=3", "n7, ap=3", "n8, default=3"})
  void aSingleSurvivorServesItsOwnRegion(String survivor, String regions) {
    var cluster = new RegionalCluster(TWO).withSpares("ap -");
    Recovery losses = SingleNodeRecovery.losses(cluster.state, survivor, 0);

    cluster.state = new ClusterState(SingleNodeRecovery.state(cluster.state, losses, "new"));

    assertEquals(regions, cluster.regions());
    assertEquals(regions.replace('3', '1'), cluster.slices());
  }

  private static MetadataCommand keyspace(Quorum write, int minWrite, boolean registers) {
    var command = Clusters.create("carts").toBuilder();
    command
        .getCreateKeyspaceBuilder()
        .setMode(Mode.MODE_EVENTUAL)
        .setLinearizableRegister(registers)
        .getOptionsBuilder()
        .setWriteQuorum(write)
        .setMinWrite(minWrite);
    return command.build();
  }

  private static void assertRefused(String advice, Executable change) {
    String message = assertThrows(CapstanException.class, change).error().getMessage();
    assertTrue(message.contains(advice), message);
  }
}
