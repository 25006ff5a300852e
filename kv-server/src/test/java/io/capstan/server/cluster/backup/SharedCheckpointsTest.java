package io.capstan.server.cluster.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.peer.v1.ShareCheckpointRequest;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Timers;
import io.capstan.server.metadata.FakePeers;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.server.testing.Await;
import io.capstan.v1.BeginCheckpointRequest;
import io.capstan.v1.BeginCheckpointResponse;
import io.capstan.v1.ReadCheckpointRequest;
import io.capstan.v1.Store;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node's checkpoints, and the lifetime of those that it keeps for release 2's backup tool. */
class SharedCheckpointsTest {
  @TempDir private Path root;
  private final MembershipView view = new MembershipView();
  private final FakePeers peers = new FakePeers();
  private long nanos;
  private RowStore rows;
  private Release2Backups node;

  @BeforeEach
  void start() {
    var cluster = ClusterMetadata.newBuilder().setClusterId("demo").setEpoch(1);
    cluster.addNodesBuilder().setId("n1");
    cluster.addSlicesBuilder().addReplicas("n1");
    cluster.addSlicesBuilder().addReplicas("n1");
    cluster.addSlicesBuilder().addReplicas("n2").addNextReplicas("n1");
    view.advance(cluster.build());
    rows = RocksRowStore.open(root.resolve("rows"), RocksOptions.STRONG);
    var random = Randoms.seeded(1);
    var store =
        new StoreCheckpoints(
            root.resolve("checkpoints"),
            () -> rows,
            () -> rows,
            () -> Set.of(1, 2),
            shard -> Optional.empty(),
            view,
            () -> true,
            () -> nanos,
            random);
    var metadata = new MetadataGroup(view, peers, Await.LONGEST, Timers.system());
    node =
        new Release2Backups(
            "n1",
            store,
            view,
            metadata,
            peers,
            pause -> new CompletableFuture<>(),
            Runnable::run,
            () -> nanos,
            Timers.system(),
            random);
  }

  @AfterEach
  void stop() {
    node.close();
    rows.close();
  }

  @Test
  void aCheckpointLastsWhileItIsReadAndExpiresIfTheToolDies() {
    long checkpoint = keep(1);
    node.end(checkpoint);
    for (int i = 0; i < 3; i++) {
      pass(SharedCheckpoints.LEASE);
      read(checkpoint);
      pass(Duration.ZERO);
    }

    pass(SharedCheckpoints.LEASE.plusSeconds(1));

    assertFalse(node.hasOpen());
  }

  @Test
  void frequentBackupsReplaceTheOldestCheckpoints() {
    List<Long> checkpoints = LongStream.rangeClosed(1, 4).mapToObj(this::keep).toList();

    assertThrows(CapstanException.class, () -> read(checkpoints.get(0)));
    checkpoints.subList(1, 4).forEach(this::read);
  }

  @Test
  void aSliceWithDeferredWritesIsProvidedOnlyWhileItMoves() {
    var request =
        BeginCheckpointRequest.newBuilder()
            .setStore(Store.STORE_EVENTUAL)
            .addAllShards(List.of(0, 1, 2));
    assertEquals(
        List.of(0, 2), Await.result(node.begin(request.setEpoch(1).build())).getShardsList());
    // In a later epoch, the move may have ended.
    assertEquals(List.of(0), Await.result(node.begin(request.setEpoch(2).build())).getShardsList());
  }

  private long keep(long epoch) {
    nanos++;
    var step = ShareCheckpointRequest.newBuilder().setEpoch(epoch);
    step.getTakeBuilder().setStore(Store.STORE_STRONG);
    BeginCheckpointResponse taken = Await.result(node.answer(step.build()));
    Await.result(node.answer(step.setKeep(taken).build()));
    return taken.getCheckpoint();
  }

  private void read(long checkpoint) {
    var request = ReadCheckpointRequest.newBuilder().setCheckpoint(checkpoint).setFile("CURRENT");
    assertFalse(node.read(request.build()).getData().isEmpty());
  }

  private void pass(Duration time) {
    nanos += time.toNanos();
    node.endIdle();
  }
}
