package io.capstan.server.coordinator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.server.testing.Await;
import io.capstan.v1.Error;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.RequestContext;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Queries at a node whose metadata or replica is behind. No replica has started the build. */
class LaggingQueriesTest {
  private final OneNode node = new OneNode();
  private final ClusterMetadata upgraded =
      node.metadata.toBuilder().setFormat(Feature.LATEST_FORMAT).build();
  private final ClusterMetadata indexed = withIndex(upgraded);

  @BeforeEach
  void knowTheCluster() {
    node.metadata = upgraded;
    node.view.advance(upgraded);
  }

  @Test
  void aNodeFetchesNewerMetadataBeforeItCallsAnIndexUnknown() {
    assertEquals(Failure.INDEX_UNKNOWN.proto(), query(0).getCode());

    node.view.fetchBy(
        epoch -> CompletableFuture.runAsync(() -> node.view.advance(indexed), Runnable::run));

    assertEquals(Failure.INDEX_BUILDING.proto(), query(0).getCode());
  }

  @Test
  void aNodeThatStaysBehindItsClientAsksForARetry() {
    assertEquals(Failure.EPOCH_STALE.proto(), query(indexed.getEpoch()).getCode());
  }

  @Test
  void aClusterThatCanBeDowngradedRefusesQueries() {
    node.metadata = indexed.toBuilder().setFormat(10).build();

    assertEquals(Failure.VERSION_UNSUPPORTED.proto(), query(0).getCode());
  }

  @Test
  void onlyTheLeaderReportsABuild() {
    node.metadata = indexed;
    assertTrue(query(0).getMessage().contains("shard 0 has done 0 rows"));

    ShardReplica own = node.replicas.get(0);
    ShardLog follower =
        new ForwardingShardLog(own.log()) {
          @Override
          public CompletionStage<ReadPoint> readPoint(
              Level level, long floor, long boundMillis, long deadlineNanos, int keyspace) {
            return level == Level.LEVEL_STRONG
                ? CompletableFuture.failedFuture(redirect("n2 leads"))
                : super.readPoint(level, floor, boundMillis, deadlineNanos, keyspace);
          }
        };
    node.replicas.put(0, new ShardReplica(own.shard(), follower, own.rows()));

    assertEquals(Failure.NOT_LEADER.proto(), query(0).getCode());
  }

  private static ClusterMetadata withIndex(ClusterMetadata metadata) {
    ClusterMetadata.Builder later = metadata.toBuilder().setEpoch(metadata.getEpoch() + 1);
    later.getKeyspacesBuilderList().stream()
        .filter(keyspace -> keyspace.getName().equals("strong"))
        .forEach(keyspace ->
            keyspace
                .getIndexesBuilder()
                .setVersion(1)
                .addIndexesBuilder()
                .setId(1)
                .setName("by-n")
                .addFields("/n"));
    return later.build();
  }

  private Error query(long clientEpoch) {
    var header = OperationHeader.newBuilder().setKeyspace("strong").setLevel(Level.LEVEL_EVENTUAL);
    header.setShard(0).getSlicesBuilder().setCount(1);
    Operation.Builder query = Operation.newBuilder();
    query.getQueryBuilder().setIndex("by-n");
    var request =
        new OperationRequest(
            RequestContext.newBuilder().setEpoch(clientEpoch).build(),
            header.build(),
            query.build(),
            "",
            Ticker.system().nanos() + Await.LONGEST.toNanos());
    return Await.result(node.coordinator.execute(request)).outcome().getError();
  }
}
