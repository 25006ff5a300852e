package io.capstan.server.cluster.recovery.online;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.peer.v1.SurvivorReport;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.RegionCounts;
import io.capstan.server.metadata.RegionalCluster;
import io.capstan.server.testing.Await;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetRequest;
import io.capstan.v1.Node;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PutRequest;
import io.capstan.v1.Quorum;
import io.capstan.v1.Recovery;
import io.capstan.v1.SetLeaderRegionsRequest;
import io.capstan.v1.SetReplicationRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(value = 10, unit = TimeUnit.MINUTES)
class RegionLossTest {
  private static final List<String> REGIONS = List.of("eu", "eu", "us", "us");

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "n4 n5 n6, us=3, us=3",
    "n1 n4 n5 n6 n7 n8, eu=3 us=3, eu=2 us=3",
    "n4 n5 n6 n7, eu=3? us=3, eu=1 us=3",
    "n8 n9, ap=3, ap=1",
    "n8, default=3, default=1"
  })
  void aRecoveryCountsTheSurvivingRegions(String survivors, String regions, String slices) {
    var cluster = new RegionalCluster("eu eu eu us us us").withSpares("eu - ap");
    var reports = new TreeMap<String, SurvivorReport>();
    Stream.of(survivors.split(" ", -1))
        .forEach(id -> reports.put(id, SurvivorReport.getDefaultInstance()));
    Set<String> lost =
        cluster.state.nodes().stream()
            .map(Node::getId)
            .filter(id -> !reports.containsKey(id))
            .collect(Collectors.toSet());
    ClusterMetadata.Builder shrunk = cluster.state.metadata().toBuilder();

    RecoveredPlacement.shrinkSlices(shrunk, reports.keySet(), Recovery.newBuilder());
    cluster.state =
        new ClusterState(
            RecoveredPlacement.withMoves(cluster.state, shrunk.build(), new Survey(reports), lost));

    assertEquals(regions, cluster.regions());
    cluster.finish();
    assertEquals(regions.replace("?", ""), cluster.regions());
    assertEquals(slices, cluster.slices());
  }

  @Test
  @Tag("slow")
  void localQuorumsWorkAfterTheRegionWithMostVotersIsLost() throws IOException {
    try (var cluster = new LossyCluster(directory, REGIONS)) {
      put(cluster, "us", "before");
      cluster.stop("n1");
      cluster.stop("n2");

      assertTrue(cluster.recover(List.of("n1", "n2")).getSummary().getRestartedMetadata());

      assertOnlyUsServes(cluster, List.of("before"));
    }
  }

  @Test
  @Tag("slow")
  void aClusterGainsARegionUnderLoadAndRetiresADeadOne() throws IOException {
    try (var cluster = new LossyCluster(directory, REGIONS)) {
      List<String> keys = new ArrayList<>();
      for (int replicas : List.of(0, 2)) {
        setCount(cluster, "us", replicas);
        awaitMoves(cluster, () -> keys.add(put(cluster, "eu", "k" + keys.size())));
      }
      LossyCluster.retry(() ->
          cluster
              .admin("n3")
              .setLeaderRegions(SetLeaderRegionsRequest.newBuilder().addRegions("us").build()));
      awaitMoves(cluster, () -> {});
      Await.untilPollingSlowly(
          "us has every write", () -> keys.stream().allMatch(key -> isInUs(cluster, key)));
      cluster.stop("n1");
      cluster.stop("n2");

      setCount(cluster, "eu", 0);
      awaitMoves(cluster, () -> keys.add(put(cluster, "us", "k" + keys.size())));

      assertOnlyUsServes(cluster, keys);
    }
  }

  private static void assertOnlyUsServes(LossyCluster cluster, List<String> keys) {
    assertEquals(RegionCounts.toRegions(Map.of("us", 2)), cluster.view().getRegionsList());
    assertTrue(keys.stream().allMatch(key -> isInUs(cluster, key)));
    assertTrue(isInUs(cluster, put(cluster, "us", "after")));
    cluster.write("still writable", "key");
  }

  private static void setCount(LossyCluster cluster, String region, int replicas) {
    var request =
        SetReplicationRequest.newBuilder()
            .addAllRegions(RegionCounts.toRegions(Map.of(region, replicas)));
    LossyCluster.retry(() -> cluster.admin("n3").setReplication(request.build()));
  }

  /** Waits for the moves, with a new timeout whenever one finishes. */
  private static void awaitMoves(LossyCluster cluster, Runnable load) {
    for (long left = movesLeft(cluster); left > 0; left = movesLeft(cluster)) {
      long before = left;
      Await.untilPollingSlowly(
          "a move finishes",
          () -> {
            load.run();
            return movesLeft(cluster) < before;
          });
    }
  }

  private static long movesLeft(LossyCluster cluster) {
    GetClusterResponse view = cluster.view();
    return view.getShards(0).getPlannedReplicasCount()
        + view.getMetadataGroup().getPlannedReplicasCount()
        + view.getSliceReplicasList().stream()
            .filter(slice -> slice.getPlannedReplicasCount() > 0)
            .count();
  }

  private static OperationHeader.Builder local(String region) {
    return OperationHeader.newBuilder()
        .setKeyspace("eventual")
        .setRegion(region)
        .setQuorum(Quorum.QUORUM_LOCAL_MAJORITY);
  }

  private static String put(LossyCluster cluster, String region, String key) {
    var request = PutRequest.newBuilder().setHeader(local(region));
    request.getPutBuilder().setKey(ByteString.copyFromUtf8(key));
    LossyCluster.retry(() -> cluster.data().put(request.build()));
    return key;
  }

  private static boolean isInUs(LossyCluster cluster, String key) {
    var request = GetRequest.newBuilder().setHeader(local("us"));
    request.getGetBuilder().setKey(ByteString.copyFromUtf8(key));
    return LossyCluster.retry(() -> cluster.data().get(request.build())).getResult().getFound();
  }
}
