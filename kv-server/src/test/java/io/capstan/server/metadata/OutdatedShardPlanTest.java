package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Timers;
import io.capstan.server.cluster.resharding.ShardChanges;
import io.capstan.server.testing.Await;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.ChangeShardsResponse;
import io.capstan.v1.Shard;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Shard changes in a cluster whose epoch advances between planning and proposing. */
class OutdatedShardPlanTest {
  private final MembershipView view = new MembershipView();
  private final FakePeers peers = new FakePeers();
  private final MetadataGroup group =
      new MetadataGroup(view, peers, Await.LONGEST, Timers.system());
  private int plansToOutdate;

  @BeforeEach
  void form() {
    view.advance(Clusters.formed().toBuilder().setFormat(Feature.LATEST_FORMAT).build());
    view.get().nodes().forEach(node -> peers.greets(node.getAddress(), node, List.of()));
    group.open(new BusyLog());
  }

  @Test
  void theSplitIsPlannedAgainAndQueuedOnce() {
    plansToOutdate = 3;
    ChangeShardsResponse response = Await.result(split());
    assertEquals(1, response.getMigrationsCount());
    assertEquals(response.getMigrationsList(), view.get().migrations());
  }

  @Test
  void theAttemptsAreLimited() {
    plansToOutdate = Integer.MAX_VALUE;
    assertEquals(Failure.EPOCH_STALE, Await.code(split()));
    assertEquals(List.of(), view.get().migrations());
  }

  @Test
  void aRebalanceStartsItsReplicaMovesAndKeepsThoseOfEventualSlices() {
    var crowded =
        MetadataTransition.nextEpoch(view.get().metadata()).setReplication(1).clearShards();
    crowded.addShardsBuilder().setLineage(1).setSlices(128).addReplicas("n1");
    crowded
        .addShardsBuilder()
        .setId(1)
        .setLineage(2)
        .setFirstSlice(128)
        .setSlices(128)
        .addReplicas("n1");
    crowded.getSlicesBuilder(9).addPlannedReplicas("n2");
    view.advance(crowded.build());
    plansToOutdate = 1;
    var request = ChangeShardsRequest.newBuilder();
    request.getRebalanceBuilder().setShards(3);

    Await.result(new ShardChanges(view, group, peers, Runnable::run).change(request.build()));

    assertEquals(2, view.get().migrations().size());
    assertEquals(1, view.get().shards().stream().mapToInt(Shard::getPlannedReplicasCount).sum());
    assertEquals(List.of("n2"), view.get().metadata().getSlices(9).getPlannedReplicasList());
  }

  private CompletionStage<ChangeShardsResponse> split() {
    var request = ChangeShardsRequest.newBuilder();
    request.getSplitBuilder().setShard(0);
    return new ShardChanges(view, group, peers, Runnable::run).change(request.build());
  }

  private final class BusyLog implements MetadataGroup.Log {
    @Override
    public CompletionStage<Object> submit(byte[] entry) {
      MetadataCommand command =
          assertDoesNotThrow(() -> MetadataCommand.parser().parseFrom(entry, 1, entry.length - 1));
      if (command.hasChangeShards() && plansToOutdate-- > 0) {
        view.advance(MetadataTransition.nextEpoch(view.get().metadata()).build());
      }
      MetadataResult result = MetadataTransition.apply(view.get().metadata(), command);
      view.advance(result.getMetadata());
      return CompletableFuture.completedFuture(result);
    }

    @Override
    public String leader() {
      return "n1";
    }
  }
}
