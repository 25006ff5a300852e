package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.GetClusterRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(300)
class NearCacheClusterTest {
  private static final List<String> KEYS = IntStream.range(0, 12).mapToObj(i -> "k" + i).toList();

  @Test
  void theCacheFollowsASplitAndAFailoverAndItsMissesNeedNoLeader(@TempDir Path directory)
      throws IOException {
    try (ThreeNodes cluster = ThreeNodes.serving(directory, "--strong-shards=1");
        Capstan writer = builder(cluster).build();
        Capstan reader = builder(cluster).nearCache("items", 1 << 20).build()) {
      writer
          .keyspaces()
          .ensure(
              KeyspaceSpec.strong("items").feed(Duration.ofHours(1)).defaultLevel(Level.EVENTUAL));
      writer.keyspace("items").put("cold", "uncached");
      writeAndAwaitHits(writer, reader, "one shard");

      split(cluster);
      writeAndAwaitHits(writer, reader, "two shards");
      cluster.stop(Fixtures.leader(cluster));
      writeAndAwaitHits(writer, reader, "two nodes");

      cluster.stop(cluster.running().iterator().next());
      assertEquals(Optional.of("uncached"), reader.keyspace("items").get("cold"));
    }
  }

  private static Capstan.Builder builder(ThreeNodes cluster) {
    return Capstan.builder().seeds(cluster.addresses()).deadline(Await.LONGEST);
  }

  private static void split(ThreeNodes cluster) {
    var admin = cluster.node(1).admin();
    var change = ChangeShardsRequest.newBuilder();
    change.getRebalanceBuilder().setShards(2);
    admin.changeShards(change.build());
    Await.untilPollingSlowly(
        "the split has finished",
        () -> {
          var view = admin.getCluster(GetClusterRequest.getDefaultInstance());
          return view.getMigrationsCount() == 0 && view.getCurrentShardsCount() == 2;
        });
  }

  private static void writeAndAwaitHits(Capstan writer, Capstan reader, String value) {
    AtomicBoolean hit = new AtomicBoolean();
    var rows = reader.keyspace("items").receipts(receipt -> hit.set(receipt.fromCache()));
    for (String key : KEYS) {
      writer.keyspace("items").put(key, value);
      Await.until(value, () -> rows.get(key).equals(Optional.of(value)) && hit.get());
    }
  }
}
