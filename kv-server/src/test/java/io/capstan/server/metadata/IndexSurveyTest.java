package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.server.testing.FakeTimers;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.IndexStatus;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ShardIndexes;
import io.capstan.v1.ShardStatus;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class IndexSurveyTest {
  private final MembershipView view = new MembershipView();
  private final Map<String, CompletableFuture<GetNodeStatusResponse>> calls = new HashMap<>();
  private final Keyspace keyspace;
  private final CompletableFuture<IndexSurvey.Result> result;

  IndexSurveyTest() {
    var bootstrap = Clusters.bootstrap().toBuilder();
    bootstrap.getBootstrapBuilder().setStrongShards(2);
    var create = MetadataCommand.newBuilder();
    create.getCreateIndexBuilder().setKeyspace("strong").setName("a").addFields("/x");
    ClusterMetadata formed =
        MetadataTransition.apply(ClusterMetadata.getDefaultInstance(), bootstrap.build())
            .getMetadata();
    view.advance(MetadataTransition.apply(formed, create.build()).getMetadata());
    keyspace = view.get().keyspace("strong", 0);
    result =
        new IndexSurvey(
                view,
                (node, request) -> calls.computeIfAbsent(node, id -> new CompletableFuture<>()),
                new FakeTimers())
            .take("strong")
            .toCompletableFuture();
  }

  @Test
  void theSurveyEndsOnceEveryShardHasReported() {
    answer("n1", leader(0, 1, true));
    assertFalse(result.isDone());
    answer("n2", leader(1, 1, true));
    assertTrue(status().getReady());
    assertEquals(20, status().getIndexedRows());
  }

  @Test
  void aShardWithoutAReportingLeaderIsSilent() {
    answer("n1", leader(0, 1, true));
    answer("n2", ShardStatus.newBuilder().setShard(1));
    Objects.requireNonNull(calls.get("n3")).completeExceptionally(new IOException("down"));
    assertFalse(status().getReady());
    assertEquals(List.of(1), status().getSilentShardsList());
  }

  @Test
  void aLeaderThatLacksTheIndexIsNeitherReadyNorSilent() {
    answer("n1", leader(0, 1, true));
    answer("n2", leader(1, 1, true).setIndexes(ShardIndexes.getDefaultInstance()));
    assertFalse(status().getReady());
    assertEquals(List.of(), status().getSilentShardsList());
  }

  @Test
  void aDeposedLeaderDoesNotCount() {
    answer("n1", leader(0, 2, false));
    answer("n2", leader(0, 1, true));
    answer("n3", leader(1, 1, true));
    assertEquals(1, status().getReadyShards());
  }

  private IndexStatus status() {
    assertTrue(result.isDone());
    return result.join().of(keyspace).get(0);
  }

  private void answer(String node, ShardStatus.Builder shard) {
    Objects.requireNonNull(calls.get(node))
        .complete(GetNodeStatusResponse.newBuilder().addShards(shard).build());
  }

  private ShardStatus.Builder leader(int shard, long term, boolean ready) {
    var status = ShardStatus.newBuilder().setShard(shard).setTerm(term);
    status
        .getIndexesBuilder()
        .addIndexesBuilder()
        .setKeyspaceIncarnation(keyspace.getIncarnation())
        .setId(keyspace.getIndexes().getIndexes(0).getId())
        .setReady(ready)
        .setIndexedRows(10);
    return status;
  }
}
