package io.capstan.server.cluster.placement;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataResult;
import io.capstan.runtime.Timers;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.FakePeers;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.strong.raft.RaftCluster;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.v1.Shard;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlacedGroupsTest {
  /** Metadata in which shard 1 has been merged away. */
  private static final ClusterMetadata MERGED =
      ClusterMetadata.newBuilder()
          .setClusterId("c")
          .setInitialShards(1)
          .setNextShard(2)
          .addShards(Shard.getDefaultInstance())
          .build();

  /** A metadata log whose entries the test completes. */
  private record HeldLog(List<CompletableFuture<Object>> entries, String leader)
      implements MetadataGroup.Log {
    @Override
    public CompletionStage<Object> submit(byte[] entry) {
      CompletableFuture<Object> result = new CompletableFuture<>();
      entries.add(result);
      return result;
    }
  }

  @Test
  void aFailedMetadataReadDoesNotWaitForAClosingHost(@TempDir Path directory) throws Exception {
    try (RaftCluster cluster = new RaftCluster(directory)) {
      RaftHost host = cluster.start("n1").host.orElseThrow();
      HeldLog log = new HeldLog(new ArrayList<>(), "n1");
      var metadata =
          new MetadataGroup(
              new MembershipView(), new FakePeers(), Duration.ofMinutes(1), Timers.system());
      metadata.open(log);
      Queue<Runnable> background = new ConcurrentLinkedQueue<>();
      new PlacedGroups(
              "n1", host, metadata, lineage -> Optional.of(1), lineage -> {}, background::add)
          .run(new ClusterState(MERGED));
      log.entries().get(0).complete(MetadataResult.newBuilder().setMetadata(MERGED).build());
      background.remove().run();
      var closing = CapstanException.of(Failure.OUTCOME_UNKNOWN, "closing");

      synchronized (host) { // as RaftHost.close does while it waits for Ratis's threads
        assertTrue(
            CompletableFuture.supplyAsync(() -> log.entries().get(1).completeExceptionally(closing))
                .get(20, TimeUnit.SECONDS));
      }
    }
  }
}
