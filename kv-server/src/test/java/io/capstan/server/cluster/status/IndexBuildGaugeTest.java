package io.capstan.server.cluster.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Bootstrap;
import io.capstan.log.v1.IndexHead;
import io.capstan.log.v1.IndexState;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.testing.FakeTimers;
import io.capstan.server.testing.FormedClusters;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexSettings;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class IndexBuildGaugeTest {
  private static final int KEYSPACE = 7;
  private static final IndexSettings INDEXES =
      IndexSettings.newBuilder()
          .setVersion(1)
          .addIndexes(IndexDefinition.newBuilder().setId(1).setName("by-n").addFields("/n"))
          .build();

  private final FakeTimers time = new FakeTimers();
  private final ClusterState cluster = threeShards();
  private final Map<Integer, Map<Integer, IndexHead>> replicas = new HashMap<>();
  private final IndexBuildGauge gauge =
      new IndexBuildGauge(() -> cluster, shard -> Optional.ofNullable(replicas.get(shard)), time);

  @Test
  void onlyAMovingCursorInEveryReplicaCountsAsProgress() {
    set(0, at("a"));
    set(1, at("a"));
    assertIdleAMinuteLater(0);
    set(0, at("b"));
    set(1, at("a").setIndexedRows(5));
    assertIdleAMinuteLater(60);
    set(0, IndexState.newBuilder());
    assertIdleAMinuteLater(120);
    set(1, at("b"));
    assertIdleAMinuteLater(0);
    set(1, IndexState.newBuilder());
    assertIdleAMinuteLater(0);
    assertIdleAMinuteLater(0);
  }

  @Test
  void aBuildThatNeverStartsIsIdle() {
    replicas.put(cluster.shards().get(0).getId(), Map.of());
    assertIdleAMinuteLater(0);
    assertIdleAMinuteLater(60);
  }

  private void assertIdleAMinuteLater(long seconds) {
    time.advance(Duration.ofMinutes(1));
    assertEquals(Map.of("rows", seconds), gauge.idleSeconds());
  }

  private static IndexState.Builder at(String key) {
    return IndexState.newBuilder().setCursor(ByteString.copyFromUtf8(key));
  }

  private void set(int shard, IndexState.Builder state) {
    var head = IndexHead.newBuilder().addStates(state.setId(1));
    head.getConfigBuilder().setSettings(INDEXES);
    replicas.put(cluster.shards().get(shard).getId(), Map.of(KEYSPACE, head.build()));
  }

  private static ClusterState threeShards() {
    var bootstrap = Bootstrap.newBuilder().setClusterId("c").setStrongShards(3).setReplication(1);
    bootstrap
        .addNodesBuilder()
        .setId("n1")
        .setAddress("n1:1")
        .setRaftAddress("n1:2")
        .setWeight(100);
    var rows = Keyspace.newBuilder().setName("rows").setIncarnation(KEYSPACE);
    return new ClusterState(
        FormedClusters.of(bootstrap.build()).toBuilder()
            .addKeyspaces(rows.setMode(Mode.MODE_STRONG).setIndexes(INDEXES))
            .build());
  }
}
