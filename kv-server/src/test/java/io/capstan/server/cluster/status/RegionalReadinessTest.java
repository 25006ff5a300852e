package io.capstan.server.cluster.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.server.cluster.status.RegionalReadiness.Shards;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.testing.FakeTimers;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The readiness of ap1, whose shard has its other voters in eu and us. */
class RegionalReadinessTest {
  private final FakeTimers time = new FakeTimers();
  private final Set<String> silent = new HashSet<>();
  private final RegionalReadiness readiness =
      new RegionalReadiness("ap1", node -> !silent.contains(node), time);
  private final ClusterMetadata.Builder metadata = ClusterMetadata.newBuilder().setEpoch(1);

  RegionalReadinessTest() {
    for (String node : List.of("ap1", "ap2", "ap3", "eu1", "us1")) {
      metadata.addNodesBuilder().setId(node).setRegion(node.substring(0, 2));
    }
    List.of("ap", "eu", "us")
        .forEach(name -> metadata.addRegionsBuilder().setName(name).setReplicas(1));
    metadata.addShardsBuilder().addAllReplicas(List.of("ap1", "eu1", "us1"));
  }

  @Test
  void aNodeStaysReadyFromBeforeACutIsDetectedUntilItHasCaughtUp() {
    assertEquals(1, readySeconds(1, Shards.SERVING));
    assertEquals(7, readySeconds(7, Shards.UNAVAILABLE));
    silent.addAll(List.of("eu1", "us1"));
    assertEquals(100, readySeconds(100, Shards.UNAVAILABLE));
    silent.clear();
    assertEquals(2, readySeconds(2, Shards.SERVING));
    assertEquals(100, readySeconds(100, Shards.RECEIVING_SNAPSHOT));
    assertEquals(19, readySeconds(100, Shards.UNAVAILABLE));
  }

  @Test
  void aNodeThatRestartsDuringACutBecomesReady() {
    silent.addAll(List.of("eu1", "us1", "ap2"));
    assertEquals(97, readySeconds(100, Shards.UNAVAILABLE));
  }

  @Test
  void anOrdinaryRestartWaitsForLeadersAndSnapshots() {
    silent.add("us1");
    assertEquals(0, readySeconds(100, Shards.UNAVAILABLE));
    assertEquals(1, readySeconds(1, Shards.SERVING));
    assertEquals(0, readySeconds(100, Shards.RECEIVING_SNAPSHOT));
  }

  @Test
  void aNodeThatIsCutOffFromItsOwnRegionIsNotReady() {
    silent.addAll(List.of("eu1", "us1", "ap2", "ap3"));
    assertEquals(0, readySeconds(100, Shards.UNAVAILABLE));
  }

  @Test
  void aFailedReplicaIsExcusedOnlyDuringACut() {
    assertEquals(1, readySeconds(1, Shards.SERVING));
    assertEquals(0, readySeconds(5, Shards.FAILED));
    silent.addAll(List.of("eu1", "us1"));
    assertEquals(97, readySeconds(100, Shards.FAILED));
    silent.clear();
    assertEquals(0, readySeconds(100, Shards.FAILED));
  }

  @Test
  void aRestartedNodeThatWasSlowToReachOtherRegionsWaitsForItsSnapshots() {
    silent.addAll(List.of("eu1", "us1"));
    assertEquals(2, readySeconds(5, Shards.UNAVAILABLE));
    silent.clear();
    assertEquals(1, readySeconds(1, Shards.SERVING));
    assertEquals(0, readySeconds(100, Shards.RECEIVING_SNAPSHOT));
  }

  @Test
  void aNodeThatWasIsolatedAloneWaitsForItsSnapshots() {
    assertEquals(1, readySeconds(1, Shards.SERVING));
    silent.addAll(List.of("eu1", "us1", "ap2", "ap3"));
    assertEquals(0, readySeconds(100, Shards.UNAVAILABLE));
    silent.clear();
    assertEquals(0, readySeconds(100, Shards.RECEIVING_SNAPSHOT));
  }

  @Test
  void withoutLocalQuorumsANodeNeedsItsLeaders() {
    metadata.clearRegions();
    assertEquals(1, readySeconds(1, Shards.SERVING));
    assertEquals(0, readySeconds(100, Shards.UNAVAILABLE));
  }

  private int readySeconds(int seconds, Shards shards) {
    var state = new ClusterState(metadata.build());
    int ready = 0;
    for (int i = 0; i < seconds; i++) {
      time.advance(Duration.ofSeconds(1));
      ready += readiness.accepts(state, shards) ? 1 : 0;
    }
    return ready;
  }
}
