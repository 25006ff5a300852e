package io.capstan.server.cluster.resharding;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.metadata.RegionalCluster;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.Shard;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RegionalShardsTest {
  @ParameterizedTest
  @CsvSource({"us us us eu eu eu, eu=1 us=2", "eu us ap sa eu us ap sa, ap=1 eu=1 us=1"})
  void newShardsHaveTheirVotersInTheSameRegions(String nodes, String voters) {
    var cluster = new RegionalCluster(nodes);
    var rebalance =
        ChangeShardsRequest.newBuilder()
            .setRebalance(ChangeShardsRequest.Rebalance.getDefaultInstance());

    List<Shard> shards = ShardPlanner.plan(cluster.state, rebalance.build()).shards();

    assertEquals(6, shards.size());
    assertEquals(voters, cluster.spread(shards.stream().map(Shard::getReplicasList)));
  }
}
