package io.capstan.jepsen.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.cluster.Resharder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@CapstanCluster(nodes = 1, shards = 3)
@Tag("slow")
@Tag("tools")
class CapstanClusterShardsIT {
  @Test
  void theClusterHasGrownFromOneShardAndCanBeReshardedAgain(FaultyCluster cluster) {
    try (CapstanClient client = CapstanClient.builder().seeds(cluster.seeds()).build()) {
      Resharder admin = new Resharder(client);
      assertEquals(3, admin.shards().size());
      assertEquals(1, admin.view().layout().initialCount());
      cluster.reshard(2);
      assertEquals(2, admin.shards().size());
      assertThrows(IllegalArgumentException.class, () -> cluster.reshard(0));
    }
  }
}
