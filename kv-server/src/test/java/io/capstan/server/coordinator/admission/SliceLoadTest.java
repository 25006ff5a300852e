package io.capstan.server.coordinator.admission;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.ring.Token;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.ShardUsage;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The load of a cluster in which all slices have migrated from shard 0 to shard 5. */
class SliceLoadTest {
  private long nanos;
  private final ClusterState state = state();
  private final SliceLoad load = new SliceLoad(() -> state, () -> nanos);
  private final RequestRates rates = new RequestRates(0, Map.of(), () -> nanos, load::count);

  private static ClusterState state() {
    var metadata = ClusterMetadata.newBuilder().setInitialShards(1).setNextIncarnation(1);
    metadata.addShardsBuilder().setId(0);
    metadata.addShardsBuilder().setId(5).setSlices(Token.SLICES);
    metadata.addKeyspacesBuilder().setName("tags").setMode(Mode.MODE_STRONG).setHashTags(true);
    metadata.addKeyspacesBuilder().setName("pinned").setMode(Mode.MODE_STRONG).setPinned(true);
    metadata.addKeyspacesBuilder().setName("eventual").setMode(Mode.MODE_EVENTUAL);
    return new ClusterState(metadata.build());
  }

  @Test
  void strongRequestsCountForTheShardThatHoldsTheirKeyUntilTheWindowEnds() {
    for (String keyspace : List.of("tags", "tags", "pinned", "eventual", "dropped")) {
      for (int i = 0; i < 5000; i++) {
        rates.count(keyspace, ByteString.copyFromUtf8("{tag}" + i));
      }
    }
    nanos += HotKeys.WINDOW_NANOS;

    assertEquals(1000, usage(0).getRequestRate(), 20);
    assertEquals(Map.of(), usage(0).getSliceRatesMap());
    assertEquals(2000, usage(5).getRequestRate(), 20);
    assertEquals(1, usage(5).getSliceRatesCount());
    nanos += HotKeys.WINDOW_NANOS;
    assertEquals(ShardUsage.getDefaultInstance(), usage(5));
  }

  @Test
  void everyKeyOfABatchCounts() {
    var batch = Operation.newBuilder();
    batch
        .getBatchWriteBuilder()
        .addWritesBuilder()
        .getPutBuilder()
        .setKey(ByteString.copyFromUtf8("a"));
    batch
        .getBatchWriteBuilder()
        .addWritesBuilder()
        .getDeleteBuilder()
        .setKey(ByteString.copyFromUtf8("b"));
    for (int i = 0; i < 5000; i++) {
      rates.admit(Keyspace.newBuilder().setName("tags").build(), batch.build());
    }
    nanos += HotKeys.WINDOW_NANOS;

    assertEquals(2000, usage(5).getRequestRate(), 20);
  }

  private ShardUsage usage(int shard) {
    return load.of(state.layout(), state.shard(shard));
  }
}
