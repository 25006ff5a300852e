package io.capstan.jepsen.cluster;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.NodeDigest;
import io.capstan.client.routing.ClusterView;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.ShardDigest;
import io.capstan.v1.SliceDigest;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DigestsTest {
  /** Compares digests in a cluster whose shard is on n1 and n2, and whose slice on n2 and n3. */
  private static boolean areEqual(NodeDigest... digests) {
    GetClusterResponse.Builder cluster = GetClusterResponse.newBuilder().setClusterId("test");
    cluster.addShardsBuilder().addReplicas("n1").addReplicas("n2");
    cluster.addSliceReplicasBuilder().addReplicas("n2").addReplicas("n3");
    return Digests.areEqual(new ClusterView(cluster.build()), List.of(digests));
  }

  private static NodeDigest node(String id, int shardRows, int sliceRows) {
    return new NodeDigest(
        id,
        List.of(ShardDigest.newBuilder().setRows(shardRows).build()),
        List.of(SliceDigest.newBuilder().setRows(sliceRows).build()));
  }

  @Test
  void onlyReplicasAreCompared() {
    assertTrue(areEqual(node("n1", 1, 0), node("n2", 1, 2), node("n3", 0, 2)));
  }

  @Test
  void aDifferentOrMissingReplicaIsNoticed() {
    assertFalse(areEqual(node("n1", 9, 2), node("n2", 1, 2), node("n3", 1, 2)));
    assertFalse(areEqual(node("n1", 1, 2), node("n2", 1, 2), node("n3", 1, 9)));
    assertFalse(areEqual(node("n2", 1, 2), node("n3", 1, 2)));
    assertFalse(areEqual(node("n1", 1, 2), node("n2", 1, 2)));
  }
}
