package io.capstan.server.cluster.placement;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.SetLeaderRegionsRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class PreferredLeadersTest {
  @Test
  void newShardsFollowThePreferenceAndMoveTogether(@TempDir Path directory) throws IOException {
    try (ThreeNodes cluster = ThreeNodes.serving(directory, List.of("eu", "us", "ap"))) {
      TestNode node = cluster.node(1);
      prefer(node, "ap");
      awaitLeader(node, "n3", 1);

      var split = ChangeShardsRequest.newBuilder();
      split.getRebalanceBuilder().setShards(3);
      var unused = node.admin().changeShards(split.build());
      awaitLeader(node, "n3", 3);

      prefer(node, "us");
      awaitLeader(node, "n2", 3);
    }
  }

  private static void prefer(TestNode node, String region) {
    var unused =
        node.admin()
            .setLeaderRegions(SetLeaderRegionsRequest.newBuilder().addRegions(region).build());
  }

  private static void awaitLeader(TestNode node, String leader, int shards) {
    Await.untilPollingSlowly(
        leader + " leads all groups",
        () -> {
          GetNodeStatusResponse status =
              node.admin().getNodeStatus(GetNodeStatusRequest.getDefaultInstance());
          return status.getMetadata().getLeader().equals(leader)
              && status.getShardsList().stream()
                      .filter(shard -> shard.getLeader().equals(leader))
                      .count()
                  == shards;
        });
  }
}
