package io.capstan.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.v1.FeedPosition;
import io.capstan.v1.Region;
import io.capstan.v1.WatchPosition;
import java.util.List;
import org.junit.jupiter.api.Test;

class WatchedReplicasTest {
  private static final List<String> REPLICAS = List.of("eu1", "eu2", "eu3", "us1", "us2");
  private static final List<Region> COUNTS =
      List.of(
          Region.newBuilder().setName("eu").setReplicas(3).build(),
          Region.newBuilder().setName("us").setReplicas(2).build());

  private static List<String> watched(String region, List<String> replicas, String... resumed) {
    var from = WatchPosition.newBuilder();
    List.of(resumed).forEach(node -> from.putNodes(node, FeedPosition.getDefaultInstance()));
    return WatchedReplicas.of(region, COUNTS, from.build())
        .among(replicas, id -> id.substring(0, 2));
  }

  @Test
  void onlyARegionWithThreeReplicasIsWatchedAlone() {
    assertEquals(REPLICAS.subList(0, 3), watched("eu", REPLICAS));
    assertEquals(REPLICAS, watched("us", REPLICAS));
    assertEquals(REPLICAS, watched("", REPLICAS));
  }

  @Test
  void aWatchFromAnotherRegionKeepsItsFeeds() {
    assertEquals(REPLICAS, watched("eu", REPLICAS, "us1", "us2"));
  }

  @Test
  void aSliceThatLeftTheRegionIsNotTakenAsCovered() {
    assertEquals(List.of("us1"), watched("eu", List.of("us1")));
  }
}
